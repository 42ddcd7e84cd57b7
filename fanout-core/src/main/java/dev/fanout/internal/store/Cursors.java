// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stores each child's cursors (committed offsets), gates (last applied version per entity) and parked (dead-lettered)
 * events. Cursors and gates are never updated in place: the store inserts a new row, reads the highest, and deletes
 * older rows later.
 *
 * @param <T> the store's transaction handle
 */
public interface Cursors<T> {

    /**
     * A checkpoint: a child's position in one partition.
     *
     * @param step the checkpoint's sequence number, contiguous from 0; a new checkpoint must follow the latest one
     * @param position the next position to examine
     * @param counts the outcomes of the records examined since the child was attached
     */
    record Cursor(long step, long position, Counts counts) {

        /** The cursor of a child that has no checkpoint. */
        public static final Cursor START = new Cursor(0, 0, Counts.NONE);

        /**
         * Returns the checkpoint that follows this one.
         *
         * @param to the new position
         * @param more the outcomes of the records in between, and of previously parked events
         * @return the next checkpoint
         */
        public Cursor next(long to, Counts more) {
            return new Cursor(step + 1, to, counts.plus(more));
        }
    }

    /**
     * Record counts by outcome. Their sum is the number of records examined since the child was attached.
     *
     * @param applied records that took effect
     * @param gated records that were not newer than the last applied version
     * @param skipped records that the projection skipped
     * @param filtered records that the child's filter rejected
     * @param parked records that are currently parked; decreases when they are requeued or discarded
     * @param discarded records that were parked and then discarded
     * @param lost records that were removed before delivery
     */
    record Counts(long applied, long gated, long skipped, long filtered, long parked, long discarded, long lost) {

        /** All counts zero. */
        public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, 0);

        /**
         * Adds counts.
         *
         * @param more the counts to add, which may be negative
         * @return the sums
         */
        public Counts plus(Counts more) {
            return new Counts(
                    applied + more.applied,
                    gated + more.gated,
                    skipped + more.skipped,
                    filtered + more.filtered,
                    parked + more.parked,
                    discarded + more.discarded,
                    lost + more.lost);
        }

        /**
         * Subtracts counts.
         *
         * @param less the counts to subtract
         * @return the differences
         */
        public Counts minus(Counts less) {
            return new Counts(
                    applied - less.applied,
                    gated - less.gated,
                    skipped - less.skipped,
                    filtered - less.filtered,
                    parked - less.parked,
                    discarded - less.discarded,
                    lost - less.lost);
        }

        /**
         * Returns the total number of records.
         *
         * @return the sum of all counts
         */
        public long sum() {
            return applied + gated + skipped + filtered + parked + discarded + lost;
        }
    }

    /**
     * A child's delivery state for one entity.
     *
     * @param version the highest applied version; 0 for none
     * @param parked whether the entity is parked, so that its later events are parked too, in order
     */
    record Gate(long version, boolean parked) {

        /** The gate of an entity that the child has not seen. */
        public static final Gate OPEN = new Gate(0, false);
    }

    /**
     * A checkpoint and the changes that are written atomically with it.
     *
     * @param lease the lease on the child's partition
     * @param attachment the attachment whose epoch the checkpoint belongs to
     * @param partition the partition of the stream
     * @param from the expected latest checkpoint
     * @param to the new checkpoint; at the same position if only parked events change
     * @param gates the new highest applied versions, by entity number
     * @param passed the known versions that {@code gates} replaces, by entity number; the store deletes their rows
     * @param parking the changes to parked events
     * @param forwarded the records to publish to a child stream
     * @param enqueued the changes to instance queues
     * @param last the last record that the checkpoint covers, as it was read; empty if there is none. The log must
     *     contain the same event with the same publication time at that position, unless retention has removed it
     */
    record Checkpoint(
            Lease lease,
            Layout.Attachment attachment,
            int partition,
            Cursor from,
            Cursor to,
            Map<Long, Long> gates,
            Map<Long, Long> passed,
            Parking parking,
            List<Forward> forwarded,
            Queues.Enqueued enqueued,
            Optional<LogRecord> last) {

        /**
         * Creates a checkpoint for a child that is not a queue.
         *
         * @param lease the lease on the child's partition
         * @param attachment the attachment whose epoch the checkpoint belongs to
         * @param partition the partition of the stream
         * @param from the expected latest checkpoint
         * @param to the new checkpoint
         * @param gates the new highest applied versions, by entity number
         * @param passed the versions that {@code gates} replaces, by entity number
         * @param parking the changes to parked events
         * @param forwarded the records to publish to a child stream
         * @param last the last record that the checkpoint covers
         */
        public Checkpoint(
                Lease lease,
                Layout.Attachment attachment,
                int partition,
                Cursor from,
                Cursor to,
                Map<Long, Long> gates,
                Map<Long, Long> passed,
                Parking parking,
                List<Forward> forwarded,
                Optional<LogRecord> last) {
            this(lease, attachment, partition, from, to, gates, passed, parking, forwarded, Queues.Enqueued.NONE, last);
        }

        /**
         * Returns a copy of this checkpoint that also writes to instance queues.
         *
         * @param changes the changes to instance queues
         * @return the copy
         */
        public Checkpoint enqueueing(Queues.Enqueued changes) {
            return new Checkpoint(
                    lease, attachment, partition, from, to, gates, passed, parking, forwarded, changes, last);
        }

        /** Copies the collections. */
        public Checkpoint {
            gates = Map.copyOf(gates);
            passed = Map.copyOf(passed);
            forwarded = List.copyOf(forwarded);
        }
    }

    /**
     * The changes that a checkpoint makes to parked events.
     *
     * @param blocked entities that become parked, or stay parked after another attempt
     * @param parked the records to park
     * @param freed the events that are no longer parked
     * @param givenUp the events that get an {@link EventOutcome}; a gate commit may have these too
     */
    record Parking(List<Blocked> blocked, List<ParkedRecord> parked, List<Freed> freed, List<GivenUp> givenUp) {

        /** No changes. */
        public static final Parking NONE = new Parking(List.of(), List.of(), List.of());

        /** Copies the lists. */
        public Parking {
            blocked = List.copyOf(blocked);
            parked = List.copyOf(parked);
            freed = List.copyOf(freed);
            givenUp = List.copyOf(givenUp);
        }

        /** Creates changes that give no event up. */
        public Parking(List<Blocked> blocked, List<ParkedRecord> parked, List<Freed> freed) {
            this(blocked, parked, freed, List.of());
        }

        /**
         * Returns whether there are no changes.
         *
         * @return true if all lists are empty
         */
        public boolean isEmpty() {
            return blocked.isEmpty() && parked.isEmpty() && freed.isEmpty() && givenUp.isEmpty();
        }
    }

    /** An event that fell back or is discarded. The store adds the attempts and the cause, if its entity is parked for it. */
    record GivenUp(long entityNo, long version, EventOutcome.State state) {}

    /**
     * The failure for which an entity is parked or stays parked.
     *
     * @param entityNo the entity number
     * @param version the version of the failed event
     * @param cause the error message; any text, sanitized by {@link Causes}
     * @param attempts the number of attempts to add to the entity's count
     * @param answered the {@link Parked.Request#asks} of the request that this completes; 0 for none. A later request
     *     stays pending
     * @param retryable whether a retry schedule may requeue the entity
     * @param automatic whether the failure is transient, and the child retries it without a declared schedule
     * @param rejectedBy the fingerprint of the filter that has rejected an event which another release accepts; null for a failure
     * @param undecided whether the database has caused the failure; see {@link EventAttempts.Count#undecidedFor}
     */
    record Blocked(
            long entityNo,
            long version,
            String cause,
            int attempts,
            int answered,
            boolean retryable,
            boolean automatic,
            @Nullable String rejectedBy,
            boolean undecided) {

        /** Sanitizes and truncates the cause, so that an error message can never make parking fail. */
        public Blocked {
            cause = Causes.storable(cause);
        }

        /** Creates a failure that is not {@code undecided}. */
        public Blocked(
                long entityNo,
                long version,
                String cause,
                int attempts,
                int answered,
                boolean retryable,
                boolean automatic,
                @Nullable String rejectedBy) {
            this(entityNo, version, cause, attempts, answered, retryable, automatic, rejectedBy, false);
        }
    }

    /**
     * A parked record.
     *
     * @param entityNo the entity number
     * @param version the event's version
     * @param position the position in the child's partition, or at least {@link #OF_HISTORY} if the record was read
     *     from the history. If the cursor later reaches the event in the log, it is parked at its log position
     * @param replayed whether the event was a replay, and is therefore redelivered as one
     */
    record ParkedRecord(long entityNo, long version, long position, boolean replayed) {

        /**
         * The base position of records read from the history, which have no log position. Such a record is parked at
         * this value plus its version, which no cursor ever reaches.
         */
        public static final long OF_HISTORY = 1L << 62;

        /**
         * Creates the parked entry for a record.
         *
         * @param record the record
         * @return the entry
         */
        public static ParkedRecord of(LogRecord record) {
            Event event = record.event();
            return new ParkedRecord(record.entityNo(), event.version(), record.position(), event.replayed());
        }
    }

    /**
     * Unparks the events of an entity up to a version.
     *
     * @param entityNo the entity number
     * @param version the last version to unpark
     * @param unblocked whether no parked events remain, so that the entity is no longer parked
     */
    record Freed(long entityNo, long version, boolean unblocked) {}

    /**
     * A record to publish to a child stream. It is either in the log or parked; retention may have removed a parked
     * record from the log.
     *
     * @param position the position in the child's partition
     * @param entityNo the entity number
     * @param version the event's version
     * @param route the destination
     */
    record Forward(long position, long entityNo, long version, Appends.Route route) {}

    /**
     * Reads a cursor.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @return the latest checkpoint, or {@link Cursor#START} if there is none
     */
    Cursor cursor(Layout.Attachment attachment, int partition);

    /**
     * Reads the gates of several entities.
     *
     * @param attachment the child's attachment
     * @param entities the entity numbers
     * @return the gates of the entities that the child has seen, by entity number
     */
    Map<Long, Gate> gates(Layout.Attachment attachment, Collection<Long> entities);

    /**
     * Returns a bound above which {@link #gates} finds no entity. The engine then needs no gate read for new entities.
     *
     * @param attachment the child's attachment
     * @return at least the highest number of an entity that has a gate or is parked
     */
    long gateBound(Layout.Attachment attachment);

    /**
     * The versions that a child had received before a rebuild replaced its attachment, and that the new cursor may
     * reach again. This happens if they were delivered ahead of the old cursor or are published to the stream again.
     *
     * @param until the position from which no such event occurs; unbounded while the child needs a rebuild, and 0 if
     *     there are no such events
     * @param versions the highest delivered version, by entity number
     */
    record Earlier(long until, Map<Long, Long> versions) {

        /** The value for an attachment that has no predecessor, or whose cursor has passed all such events. */
        public static final Earlier NOTHING = new Earlier(0, Map.of());

        /** Copies the map. */
        public Earlier {
            versions = Map.copyOf(versions);
        }
    }

    /**
     * Reads the versions that a child had received before a rebuild gave it this attachment. The store keeps them as
     * long as the cursor may reach them.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param entities the entity numbers
     * @return the previously delivered versions
     */
    Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities);

    /**
     * Records deliveries by an owner that learned only at its checkpoint that a rebuild had replaced the attachment.
     * {@link #earlier} includes them from then on. Does nothing if the attachment is still current.
     *
     * @param attachment the attachment under which the events were delivered
     * @param versions the highest delivered version, by entity number
     */
    void delivered(Layout.Attachment attachment, Map<Long, Long> versions);

    /**
     * Writes gates, cursor, parked records and forwarded records in one transaction, fenced by the lease's token.
     *
     * @param advance the checkpoint
     * @throws FencedException if another node has acquired the lease or the epoch has ended; nothing is written
     * @throws StaleStateException if the latest checkpoint is not the expected one, or the log does not contain the
     *     checkpoint's last record; nothing is written
     */
    void advance(Checkpoint advance);

    /**
     * Runs a transactional delivery and writes its checkpoint in one transaction, fenced by the lease's token.
     *
     * @param child the child's name, used to keep one child from taking all available transactions
     * @param delivery applies the events and returns the checkpoint, or null to roll back
     * @return whether the transaction committed. If not, although the delivery returned a checkpoint, its events are
     *     delivered again singly
     * @throws FencedException if another node has acquired the lease or the epoch has ended; nothing is written
     * @throws StaleStateException if the latest checkpoint is not the expected one, or the log does not contain the
     *     checkpoint's last record; nothing is written
     * @throws Exception if the delivery throws; nothing is written
     */
    boolean advance(String child, Delivery<T> delivery) throws Exception;

    /**
     * A callback that applies events in the checkpoint's transaction.
     *
     * @param <T> the store's transaction handle
     */
    @FunctionalInterface
    interface Delivery<T> {

        /**
         * Applies events.
         *
         * @param tx the delivery's transaction
         * @return the checkpoint to write, or null to roll back
         * @throws Exception to roll the transaction back
         */
        @Nullable
        Checkpoint in(T tx) throws Exception;
    }

    /**
     * Reads the gate of one entity.
     *
     * @param attachment the child's attachment
     * @param entity the entity
     * @return the gate, or {@link Gate#OPEN} if the child has not seen the entity or the attachment has ended. The
     *     gates of an ended attachment no longer describe the child's store
     */
    Gate gate(Layout.Attachment attachment, EntityRef entity);

    /** Returns the version of each entity's {@link #gate}, in the order of the list. Takes one statement. */
    List<Long> appliedVersions(Layout.Attachment attachment, List<EntityRef> entities);
}
