// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Manages the lifecycle of children (subscriptions). A cursor, gate or parked event belongs to exactly one attachment
 * of a child.
 * <p>Each change to an attachment is one transaction. It locks the attachment's row, increments the fencing tokens of
 * all the child's leases (creating those that were never acquired) so that no previous owner can commit again, and
 * notifies the nodes. Every transaction locks attachments before leases.
 */
public interface Attachments {

    /** The lifecycle state of an attachment. */
    enum State {
        /** The child receives events. */
        ATTACHED,
        /** The child is attached, but its cursors do not advance. */
        PAUSED,
        /** The attachment has ended. Attaching the child again gives it a new number and epoch. */
        DETACHED
    }

    /**
     * A stored child.
     *
     * @param attachment the child's attachment
     * @param state the lifecycle state
     * @param needsRebuild whether records were removed before the child received them, or its store may contain events
     *     that the database has lost
     */
    record Stored(Layout.Attachment attachment, State state, boolean needsRebuild) {}

    /**
     * Reads all children, including detached ones.
     *
     * @return the children, sorted by name
     */
    List<Stored> all();

    /**
     * The last event of an entity that a child has applied.
     *
     * @param entityNo the entity number
     * @param entity the entity
     * @param version the highest applied version
     * @param deleted whether that event is a tombstone
     */
    record Holding(long entityNo, EntityRef entity, long version, boolean deleted) {}

    /**
     * Reads one page of a child's last applied versions.
     *
     * @param attachment the child's attachment
     * @param after the entity number to start after; 0 for the first page
     * @param limit the maximum number of entities
     * @return the entities that the child has seen, by ascending number
     */
    List<Holding> holdings(Layout.Attachment attachment, long after, int limit);

    /**
     * An entity's version, and how far a child has applied it.
     *
     * @param applied the highest applied version; 0 if there is none, or the attachment has ended
     * @param deleted whether the applied event is a tombstone
     */
    record EntityVersions(long current, long applied, boolean deleted) {

        /** The versions of an entity that does not exist. */
        public static final EntityVersions NONE = new EntityVersions(0, 0, false);
    }

    /** Reads the versions of those of some entities that exist, in one statement. */
    Map<EntityRef, EntityVersions> versions(Layout.Attachment attachment, List<EntityRef> entities);

    /**
     * Attaches a new or detached child under a new attachment number and the given epoch. Each partition starts at the
     * end or the beginning of its log, as read by a single statement. First applies a declared rename. If the child is
     * attached as another kind of projection, only its kind changes.
     *
     * @param child the child; its delay is stored with it
     * @return false if the child is already attached
     * @throws dev.fanout.StartRefusedException if the child is attached with a different stream, target or
     *     filter, if its name is another child's former name, or if the stream is not stored or has too many children
     */
    boolean attach(Declaration.Child child);

    /**
     * Detaches a child. Cancels its rebuild and the rebuilds of all children downstream of it (see {@link Upstream}).
     * Given a former name, releases it: it becomes the name of an ordinary detached child.
     *
     * @param child the child's name
     * @return false if the child was not attached
     */
    boolean detach(String child);

    /**
     * Renames a child with its generations, rebuild and queue, and records its former name. Keeps the attachment numbers
     * and epochs. Increments the fencing tokens of the leases under the former name, without freeing them.
     *
     * @param child the child's current name
     * @param newName its new name
     * @return false if no child has the current name, in which case nothing changes
     * @throws dev.fanout.StartRefusedException if the new name is in use (see {@link DeclarationChanges#checkNewName})
     */
    boolean rename(String child, String newName);

    /**
     * Pauses a child's cursors, or resumes them from their current positions.
     *
     * @param child the child's name
     * @param paused true to pause, false to resume
     * @return false if the child is not attached
     */
    boolean pause(String child, boolean paused);

    /**
     * Sets the delay of an attached child. Increments its fencing tokens, so that no owner commits using the old delay.
     *
     * @param child the child's name
     * @param delay the minimum age of a record before delivery
     * @return false if the child is not attached or already has this delay
     */
    boolean delay(String child, Duration delay);

    /**
     * Starts a new incarnation (database epoch) after a restore or failover. The database may have lost committed
     * events that external stores still contain. In one transaction, this method marks every child with an external
     * store as needing a rebuild, increments all fencing tokens so that no owner continues with cached state, and moves
     * cursors that are past the end of their log back to the end.
     *
     * @param cause a human-readable reason
     * @param certain whether to start an incarnation even without evidence of a restore (a different timeline, a
     *     different cluster, or a cursor past the end of its log)
     * @return false if there is no evidence or another node recorded the restore first, in which case nothing changes
     */
    boolean restored(String cause, boolean certain);

    /** The result of one call to delete a stream. */
    sealed interface Deletion {

        /** The stream and its records are deleted. */
        record Gone() implements Deletion {}

        /**
         * The deletion is in progress and the caller must call again. The children are detached, and some records or
         * queued items were removed.
         *
         * @param removed the number of rows that this call removed
         */
        record Going(long removed) implements Deletion {}

        /** No stream has this name. */
        record Unknown() implements Deletion {}

        /**
         * The stream cannot be deleted because it has child streams.
         *
         * @param children the attached children that publish to other streams
         */
        record HasStreams(List<String> children) implements Deletion {

            /** Copies the list. */
            public HasStreams {
                children = List.copyOf(children);
            }
        }

        /**
         * The stream cannot be deleted because the outbox has unpublished events for it.
         *
         * @param events the number of events, capped at 1,000
         */
        record Awaited(long events) implements Deletion {}
    }

    /**
     * Deletes a stream incrementally, in separate transactions. First detaches its children and the child that
     * publishes to it. Then removes its records in bounded batches. Finally, once neither the log nor the outbox has
     * records for it, removes the children and the stream.
     *
     * @param stream the stream's name
     * @param limit the maximum number of records to remove, of any kind
     * @return the result; only {@link Deletion.Gone} and {@link Deletion.Going} change anything
     */
    Deletion delete(String stream, int limit);

    /**
     * The number of rows that a sweep removed.
     *
     * @param rows orphaned cursors, gates, parked events and leases
     * @param records published records of deleted streams, which indicate that a process still appends to them
     */
    record Swept(long rows, long records) {}

    /**
     * Removes rows whose attachment or stream no longer exists. Runs only on the primary, in bounded batches. Each
     * batch locks the attachment's row, if there is one, and rechecks its state under the lock. Locked rows are left
     * for the next sweep.
     *
     * @param limit the maximum number of rows of each kind
     * @return the number of rows removed
     */
    Swept sweep(int limit);

    // Changes of a child's delay by a deploy

    /**
     * The stored delay of a child.
     *
     * @param replaced the declared delay that {@link Attachments#delay} has overridden, or null
     */
    record StoredDelay(Duration delay, @Nullable Duration replaced) {}

    /** Reads the delay of an attached child. */
    Optional<StoredDelay> storedDelay(String child);

    /** Stores a declared delay and ends any override, if the stored delay is still {@code expected}. Fences the owners. */
    boolean adoptDelay(String child, Duration expected, Duration declared);

    // The declared settings, which operators and the next start read

    /**
     * Stores settings by attachment number and name, and keeps those with other names. It may skip an attachment that is
     * locked, because nodes repeat the call.
     */
    void storeSettings(Map<Integer, Map<String, String>> declared);

    /** Reads the settings of an attached child. Empty for any other name. */
    Map<String, String> settings(String child);
}
