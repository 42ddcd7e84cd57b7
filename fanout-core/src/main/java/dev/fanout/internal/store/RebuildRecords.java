// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout.Rebuilding;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Stores the state and the progress of the rebuilds that replay the {@link History}.
 * <p>A rebuild backfills a new attachment, whose cursors start at the child's positions when the rebuild begins. Events
 * that the child had examined by then come from the history, and all others come from the log. An event whose
 * transaction was still open is published later, so the cursor delivers it. The cursor also delivers records that are
 * not due yet: a delayed child that has examined nothing may be positioned after records whose delay has not elapsed,
 * and the new cursor then starts at the first of those.
 */
public interface RebuildRecords {

    /**
     * A request to rebuild a child.
     *
     * @param child the child's name
     * @param form the form of the rebuild
     * @param empties whether to reset the child's store first; applies to {@link Form#IN_PLACE}
     * @param effects whether events are delivered as new events instead of replays
     * @param epoch the epoch of the attachment to backfill
     */
    record Order(String child, Form form, boolean empties, boolean effects, String epoch) {}

    /**
     * Starts a rebuild in one transaction. An in-place rebuild gives the child's attachment a new number and epoch,
     * increments the fencing tokens of all its leases so that no previous owner can commit again, and marks the child
     * as needing a rebuild until this one completes. A side-by-side rebuild adds an attachment ({@link
     * Layout.Attachment#generation()}) while the child keeps running.
     * <p>Once an attachment has replaced another, {@link Cursors#earlier} reports what the child had received ahead of
     * the old cursor, unless the rebuild delivers events as new.
     *
     * @param order the request
     * @return false if a rebuild of the child is already in progress; that rebuild continues
     * @throws dev.fanout.StartRefusedException if the child is not a projection, is not attached, is paused, or has an
     *     unfinished rebuild that has a different form or was cancelled; if an upstream child is detached (see {@link
     *     Upstream}); or if the stream already has the maximum number of children
     */
    boolean begin(Order order);

    /**
     * Cancels a rebuild. An in-place rebuild ends immediately. For a side-by-side rebuild, the new attachment ends and
     * its generation remains to be dropped.
     *
     * @param child the child's name
     * @return false if no rebuild was in progress
     */
    boolean cancel(String child);

    /**
     * Lets a side-by-side rebuild switch although its generation is incomplete; see {@link #proceed}.
     *
     * @param child the child's name
     * @return false unless the child has a side-by-side rebuild in {@link State#FILLING}
     */
    boolean forceSwitch(String child);

    /**
     * Compares the {@linkplain dev.fanout.Projection#storeId() id of a derived store} with the first one that was given
     * for the attachment's epoch. If they differ, the attachment counts as having missed records, and {@link
     * Distances#read} includes the problem {@code store_emptied} until the epoch ends. Does nothing if the epoch has
     * ended.
     *
     * @param attachment the attachment that writes to the derived store
     * @param storeId the id
     * @return whether the id differs from the first
     */
    boolean checkStoreId(Layout.Attachment attachment, String storeId);

    /**
     * Reads the latest rebuild of a child.
     *
     * @param child the child's name
     * @return the rebuild, or empty if there has been none
     */
    Optional<Rebuild> latest(String child);

    /**
     * Reads the progress of a rebuild.
     *
     * @param rebuild the rebuild
     * @return the progress, or empty if another rebuild has started since
     */
    Optional<Rebuild> rebuild(Rebuilding rebuild);

    /**
     * The point from which a child receives events.
     *
     * @param at when the child was attached, or when the rebuild that backfilled it started
     * @param lastEntity the highest entity number at that time; the child may lack older events of entities up to this
     *     number. 0 if the child was backfilled from the history
     */
    record Beginning(Instant at, long lastEntity) {}

    /**
     * Reads the point from which a child receives events.
     *
     * @param child the child's name
     * @return the starting point, or empty if the child is not attached
     */
    Optional<Beginning> beginning(String child);

    /**
     * Returns whether every partition of a rebuilt child has an owner in the new epoch. If so, all previous owners have
     * finished their calls, except on nodes that were presumed dead.
     *
     * @param child the child's name
     * @return true if all the child's leases are owned
     */
    boolean isOwned(String child);

    /**
     * Records that a child's store was reset. The reset may have come too late: the caller may have been presumed dead,
     * and other nodes may have backfilled the store in the meantime. In that case the child is marked as needing a
     * rebuild until a later rebuild completes.
     * <p>No data is lost, and the child is not marked, if the child is detached or served by another generation, if its
     * in-place rebuild will reset the store again or was cancelled (which already marked it), or if only the caller can
     * have advanced the rebuild.
     *
     * @param lease the lease under which the store was reset
     * @param rebuild the rebuild that required the reset
     * @return whether the child is marked because of this reset
     */
    boolean emptied(Lease lease, Rebuilding rebuild);

    /**
     * Moves a rebuild to its next state if the conditions are met:
     * <ul>
     * <li>From {@link State#EMPTYING} to {@link State#FILLING}.
     * <li>From {@link State#FILLING}, once every partition is backfilled. An in-place rebuild moves to {@link
     * State#DONE}, and the child no longer needs a rebuild. A drill moves to {@link State#COMPARING}. A side-by-side
     * rebuild moves to {@link State#DROPPING} once the new attachment has caught up in every partition in which the old
     * one has examined a record. In one transaction, the new attachment takes the old one's name and the old one is
     * removed. Events parked by both attachments then count as new instead of replays, because their one-time side
     * effects have not run. Unless {@linkplain #forceSwitch forced}, the rebuild instead stores a cause and stays in its
     * state if the new attachment has missed records, or has parked or discarded an event that the old one has applied.
     * <li>From {@link State#COMPARING} to {@link State#DROPPING}. The new generation's attachment ends, and the child
     * is marked as needing a rebuild if {@link #blame} was called.
     * <li>From {@link State#DROPPING} to {@link State#DONE} or {@link State#CANCELLED}.
     * </ul>
     *
     * @param lease the rebuild's lease
     * @param rebuild the rebuild
     * @param from the expected current state
     * @return whether the rebuild is now in the next state
     * @throws FencedException if another node has acquired the lease; nothing is changed
     */
    boolean proceed(Lease lease, Rebuilding rebuild, State from);

    /**
     * Stores the reason why a rebuild is stalled, or the findings of a drill.
     *
     * @param lease the rebuild's lease
     * @param rebuild the rebuild
     * @param cause any text; the store sanitizes it with {@link Causes}
     * @throws FencedException if another node has acquired the lease; nothing is stored
     */
    void blame(Lease lease, Rebuilding rebuild, String cause);

    /**
     * The backfill checkpoint of one partition.
     *
     * @param step the checkpoint's sequence number, from 0
     * @param entity the number of the entity that the backfill has reached
     * @param version the last settled version of that entity; {@link Long#MAX_VALUE} for all
     * @param examined the number of events examined
     * @param applied the number of events that took effect
     * @param through whether the backfill is complete
     */
    record Place(long step, long entity, long version, long examined, long applied, boolean through) {

        /** The checkpoint of a backfill that has not started. */
        public static final Place START = new Place(0, 0, Long.MAX_VALUE, 0, 0, false);
    }

    /**
     * A range of an entity's versions.
     *
     * @param first the lowest version
     * @param last the highest version
     * @since 0.13.0
     */
    record Versions(long first, long last) {}

    /**
     * Reads the first deliveries that the child had parked before a rebuild in place, and that no earlier attachment has applied
     * since. Their side effects have not run. Omits those that an operator had asked to discard.
     *
     * @param rebuild the rebuild
     * @param partition the partition that is backfilled; the result may include the entities of others
     * @return the versions, by entity number; empty if the rebuild repeats side effects or fills a new generation
     * @since 0.13.0
     */
    Map<Long, Versions> parkedBefore(Rebuilding rebuild, int partition);

    /**
     * Reads the backfill checkpoint of a partition.
     *
     * @param rebuild the rebuild
     * @param partition the partition of the child's stream
     * @return the latest checkpoint, or {@link Place#START} if there is none
     */
    Place place(Rebuilding rebuild, int partition);

    /**
     * Stores the backfill checkpoint of a partition. MUST be written after the gates of the events that it covers, so
     * that a crash that loses the gates also loses the checkpoint. The final checkpoint commits synchronously, because
     * the owner then switches to the log and never rereads the history.
     *
     * @param lease the lease on the child's partition
     * @param rebuild the rebuild
     * @param partition the partition
     * @param behind the child's latest cursor checkpoint in the partition, as written for the events that {@code to}
     *     covers
     * @param to the backfill checkpoint, with the next sequence number
     * @throws FencedException if another node has acquired the lease; nothing is stored
     * @throws StaleStateException if the latest cursor checkpoint differs because a crash has lost settled events;
     *     nothing is stored
     */
    void move(Lease lease, Rebuilding rebuild, int partition, Cursor behind, Place to);
}
