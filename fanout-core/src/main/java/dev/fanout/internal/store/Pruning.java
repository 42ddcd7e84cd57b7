// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.HistoryPolicy;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Stores the history policies of streams, and removes the events that the {@link History} need not keep. */
public interface Pruning {

    /**
     * Finds the streams that pruning would affect.
     *
     * @param streams the stream numbers to check
     * @param before the pruning cutoff
     * @return the streams to which events older than the cutoff were appended
     */
    Set<Integer> prunable(Set<Integer> streams, Instant before);

    /**
     * The result of pruning one batch.
     *
     * @param events the number of events removed
     * @param last the position from which the next batch continues
     */
    record Pruned(long events, long last) {}

    /**
     * Removes old events and their idempotency keys, and records for each affected stream that its history is
     * incomplete.
     * <p>Always keeps an entity's latest event. Also keeps an event that is still to be published or delivered, is
     * retained in a log, or is the last of its tenant (see {@link Log#readTenant}), together with the later events of the same
     * entity. Later events of all other entities are kept too, unless the event is needed only by an instance queue,
     * as the last of its tenant, or as the last record of its partition.
     *
     * @param before the cutoff for the time at which an event occurred
     * @param after the position at which the previous batch ended; 0 for the first batch
     * @param limit the maximum number of events
     * @return the result, with a count of 0 once nothing is left to prune
     */
    Pruned prune(Instant before, long after, int limit);

    /**
     * The result of one batch of history retention.
     *
     * @param events the number of events removed
     * @param last the position from which the next batch continues. It does not pass the last expired event, or an
     *     event that was kept only because the outbox or a log holds it or an older one
     * @param more whether the batch ended at its limit, so that more expired events may follow
     * @param needed the needed streams that had expired events in this batch, not counting an entity's latest event
     */
    record Expired(long events, long last, boolean more, Set<Integer> needed) {

        /** Copies the set. */
        public Expired {
            needed = Set.copyOf(needed);
        }
    }

    /**
     * Examines a batch of events in insertion order, and prunes the old ones like {@link #prune}. It also keeps the
     * events of the needed streams, and never removes a version while an earlier one of the same entity remains.
     * The batch may end before the oldest event that is in a log.
     *
     * @param lease the retention lease
     * @param before the cutoff for the time at which an event occurred
     * @param needed the streams whose history must stay complete
     * @param after the position at which the previous batch ended; 0 for the first batch
     * @param limit the maximum number of events to examine
     * @return the result
     * @throws FencedException if another node has acquired the lease; nothing is removed
     */
    Expired expire(Lease lease, Instant before, Set<Integer> needed, long after, int limit);

    /**
     * Reads which streams have been pruned.
     *
     * @return the time before which events were removed, by stream number
     */
    Map<Integer, Instant> pruned();

    /** Returns the Spring property that sets a stream's policy. */
    static String property(String stream) {
        return "fanout.streams" + (stream.matches("[\\w-]+") ? "." + stream : "[" + stream + "]") + ".history";
    }

    /** Reads the policies that were ever set, by stream number. Opening the store saves the declared ones. */
    Map<Integer, HistoryPolicy> policies();

    /** Stores a stream's policy. */
    void setPolicy(int stream, HistoryPolicy policy);

    /**
     * Reads the streams that have lost events as one of a rule's {@code latest} streams, whatever their policy is now. The
     * result may omit streams of documents, whose events always carry the full state.
     *
     * @return the time before which events are missing, by stream number
     */
    Map<Integer, Instant> compacted();

    /** A type of which a stream has lost events. */
    record PrunedType(int stream, String entityType, String eventType) {}

    /**
     * Reads the types that were pruned by age or by a window. For a window, they include all types of the entity type that any policy
     * or erasure has removed.
     */
    Set<PrunedType> prunedTypes();

    /**
     * Brings the store's summary of the logs up to date, which keeps {@link #prune} cheap. Does a bounded amount of work.
     *
     * @return whether more remains to be done
     */
    boolean summarizeLogs();

    /**
     * The stored position of a pass over the history, from which the pass resumes after a restart.
     *
     * @param latest the {@link Rule#latest()} streams of the rule that the pass applied. A rule that has all of these
     *     streams keeps at least the same events, and can resume. Any other rule must start from the beginning
     * @param position the position in the history up to which the pass has examined the events
     */
    record Scan(Set<Integer> latest, long position) {}

    /**
     * The stored positions of all passes over the history.
     *
     * @param horizon the position at or below which no open transaction can still commit an event. No stored position
     *     exceeds it, because a resumed pass would miss such an event
     * @param scans the position of {@link #prune} for each route. The key that is an empty list holds the position of
     *     {@link #routes}, which searches for new routes
     */
    record Progress(long horizon, Map<List<Integer>, Scan> scans) {}

    /**
     * Advances the horizon, and reads where the scans can resume. PostgreSQL keeps scans, so its {@link #prune} also removes
     * the events before the given position that have become removable. The memory store keeps none, so its scans repeat from the start.
     */
    Progress resume();

    /**
     * The routes in one batch of the history. An event's <em>route</em> is the list of streams that it was appended to. All
     * events of a route follow one rule and leave the logs in about the same order, so each route is pruned on its own.
     *
     * @param first the position of each route's first event
     * @param last the position after which the next batch starts
     * @param more whether the batch was full
     */
    record Routes(Map<List<Integer>, Long> first, long last, boolean more) {}

    /** Reads the routes of the events after a position, in insertion order. */
    Routes routes(long after, int limit);

    /**
     * What the policies demand of a route's events.
     *
     * @param latest the streams in which each entity's newest event must stay
     * @param windowed the other streams, whose history becomes incomplete
     * @param before the time before which an event must have occurred; empty if no policy has a window
     */
    record Rule(List<Integer> route, Set<Integer> latest, Set<Integer> windowed, Optional<Instant> before) {}

    /**
     * The result of pruning one batch.
     *
     * @param events the number of events removed
     * @param last the position after which the next batch starts
     * @param more whether the batch was full and its route's events were all due
     * @param heldBy the children that prevent pruning: they are being rebuilt, or have not read expired records
     */
    record Batch(long events, long last, boolean more, Set<String> heldBy) {}

    /**
     * Examines the events after a position, up to the route's first one that is too young or still in the outbox or a log.
     * Removes the route's events of the entities found, up to the versions found:
     *
     * <ul>
     *   <li>An event that is parked or queued, or the last of a partition or tenant, stays. So do the other events of an
     *       append whose idempotency key stays.
     *   <li>An event goes if it is superseded in the {@code latest} streams, or in all its streams if there are none. The
     *       next event supersedes it once that has left the logs and is not parked.
     *   <li>If there are no {@code latest} streams, an event also goes if no earlier one stays in its streams. Otherwise a
     *       rebuild could restore a deleted entity.
     * </ul>
     *
     * <p>If there are no {@code latest} streams, an event's gates go with it, and an entity's queue receipts go with its
     * last event. {@link Erasures} then reports the entity as unrecorded.
     *
     * @param now the checked time of the database
     * @throws dev.fanout.internal.store.FencedException if another node has acquired the lease; nothing is removed
     */
    Batch prune(Lease lease, Rule rule, Instant now, long after, int limit);
}
