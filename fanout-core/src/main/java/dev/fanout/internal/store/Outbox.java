// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Moves events from the outbox to the log on behalf of the relay. */
public interface Outbox {

    /**
     * The parameters of one poll by a relay.
     *
     * @param lease the lane's lease
     * @param lane the lane
     * @param frontier the lane's current frontier; stored for the next leader if this poll publishes anything
     * @param full whether to scan the whole outbox, as a backstop, instead of only the rows beyond the frontier
     * @param expected whether rows are likely, because a notification arrived or the last poll left some. If false, the
     *     store may first check for rows when that is cheaper than an empty publication
     * @param limit the maximum number of rows
     * @param bytes the maximum size of the payloads and headers to return; events beyond it are published but not
     *     returned
     * @param withEvents whether to return the events, for cursors on this node that are waiting for them
     * @param tails the position after the last record, for each partition that the relay has cached; the log must be
     *     consistent with these
     * @param announce whether to notify other nodes of the new records
     */
    record Request(
            Lease lease,
            int lane,
            Frontier frontier,
            boolean full,
            boolean expected,
            int limit,
            long bytes,
            boolean withEvents,
            Map<StreamPartition, Long> tails,
            boolean announce) {

        /** Copies the map. */
        public Request {
            tails = Map.copyOf(tails);
        }
    }

    /**
     * A published outbox row.
     *
     * @param id the outbox id
     * @param at the partition
     * @param position the position in the partition
     * @param record the record; empty if it was not requested or is beyond the byte limit
     */
    record Placed(long id, StreamPartition at, long position, Optional<LogRecord> record) {}

    /**
     * The result of one poll, read from a single snapshot.
     *
     * @param placed the published rows by ascending id; empty if there were none
     * @param running the lowest transaction id still running in the snapshot; all lower ones have ended
     * @param next a transaction id higher than every id assigned before the poll; meaningful only if rows were
     *     published. In PostgreSQL this is the publishing transaction's own id, assigned after its snapshot. The
     *     snapshot's {@code xmax} would be wrong: it is the highest <em>ended</em> id plus one, and a running append
     *     may have a higher id
     */
    record Publication(List<Placed> placed, long running, long next) {

        /** Copies the list. */
        public Publication {
            placed = List.copyOf(placed);
        }
    }

    /**
     * Moves a lane's visible rows, by ascending id, from the outbox to the ends of their partitions. Uses one
     * statement, one snapshot and one transaction, and commits only if the lease's token is still the highest.
     *
     * @param request the parameters of the poll
     * @return the publication, which becomes durable with the next synchronous commit
     * @throws FencedException if another node has acquired the lease; nothing is published
     * @throws StaleStateException if a partition ends before the relay's cached tail; nothing is published
     * @throws UnreadableException if the requested events cannot be read; rows may have been published
     */
    Publication publish(Request request);

    /**
     * Stores a lane's frontier for the next leader. {@link #publish} stores only the frontier from before its own rows.
     *
     * @param lease the lane's lease
     * @param lane the lane
     * @param frontier the frontier to store
     * @param tails the caller's cached end position of each partition
     * @throws FencedException if another node owns the lane; nothing is stored
     * @throws StaleStateException if a partition ends before its cached tail because the database has lost publications;
     *     nothing is stored
     */
    void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails);

    /**
     * Reads the latest stored frontier of a lane.
     *
     * @param lane the lane
     * @return the frontier, or {@link Frontier#START} if there is none
     */
    Frontier frontier(int lane);

    /**
     * Counts a lane's unpublished rows exactly. Intended for tests; the engine uses {@link Lag}.
     *
     * @param lane the lane
     * @return the number of rows
     */
    long waiting(int lane);
}
