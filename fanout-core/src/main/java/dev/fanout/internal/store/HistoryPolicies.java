// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Stores the streams' history policies, and removes the events that they do not keep. A store's {@link
 * dev.fanout.internal.store.History} may implement it. Opening the store saves the declared policies.
 *
 * <p>An event's <em>route</em> is the list of streams that it was appended to. All events of a route follow one rule and
 * leave the logs in about the same order, so each route is pruned on its own.
 */
public interface HistoryPolicies {

    /** Begins the entity id of an event that has no id of its own. {@link #prune} may delete the entity with that event. */
    String GENERATED_ID_PREFIX = "fanout-unordered-";

    /** The entity type under which a baseline import stores its progress. */
    String BASELINE_TYPE = "fanout.baseline";

    /** Returns a store's policies, or empty if it does not support them. */
    static Optional<HistoryPolicies> of(Store<?> store) {
        return store.extension(HistoryPolicies.class);
    }

    /** Returns the Spring property that sets a stream's policy. */
    static String property(String stream) {
        return "fanout.streams" + (stream.matches("[\\w-]+") ? "." + stream : "[" + stream + "]") + ".history";
    }

    /** Reads the policies that were ever set, by stream number. */
    Map<Integer, HistoryPolicy> policies();

    /** Stores a stream's policy. */
    void setPolicy(int stream, HistoryPolicy policy);

    /**
     * Reads the streams that have lost events as one of a rule's {@code latest} streams, whatever their policy is now. A
     * store may omit streams of documents, whose events always carry the full state.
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

    /** Returns whether the last event that a child applied is gone for any entity. May read all its gates. */
    boolean lacksAppliedEvents(Attachment child);

    /** Identifies an event that {@link #unrouted} or {@link #beforeImports} has found. */
    record Example(EntityRef entity, long version, long sequence) {}

    /**
     * Finds events that a stream lacks because it got their entity type later. The time of that change is not stored, so an
     * event counts if it precedes the type's first event in the stream, and went to a stream that has the type or was deleted.
     *
     * <p>Omits deleted entities, and those whose state has reached the stream: they have an event in it from before the end
     * of the last baseline import, or from any time under the policy {@code latest}.
     *
     * @param joinedFrom the sequence number from which a child has received each entity type. An import that follows the
     *     events of another type comes too late for them, and does not count
     * @return the first such event of each entity type and event type
     */
    List<Example> unrouted(int stream, Map<String, Long> joinedFrom);

    /** Finds a stream's first event of each entity type and event type that precedes a baseline import, and is not part of one. */
    List<Example> beforeImports(int stream);

    /**
     * The last range of an entity's versions that is gone although a later event of a stream remains.
     *
     * @param end the first stored version after the range
     * @param laterTypes the highest version of each type among the stream's events from there on
     * @param removedTypes the types that the range may have had: all that were pruned or erased from entities of this type
     */
    record Gap(long end, Map<String, Long> laterTypes, Set<String> removedTypes) {}

    /** Reads the gaps of entities, by entity number. Omits a gap that a tombstone in the stream follows. */
    Map<Long, Gap> gaps(int stream, Collection<Long> entities);

    /**
     * Brings the store's summary of the logs up to date, which keeps {@link #prune} cheap. Does a bounded amount of work.
     *
     * @return whether more remains to be done
     */
    default boolean summarizeLogs() {
        return false;
    }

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
     * Advances the horizon, and reads where the scans can resume. If a store keeps scans, its {@link #prune} also removes
     * the events before the given position that have become removable. Without any, the scans repeat from the start.
     */
    default Progress resume() {
        return new Progress(0, Map.of());
    }

    /**
     * The routes in one batch of the history.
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
     * last event. {@link ErasureEvidence} then reports the entity as unrecorded.
     *
     * @param now the checked time of the database
     * @throws dev.fanout.internal.store.FencedException if another node has acquired the lease; nothing is removed
     */
    Batch prune(Lease lease, Rule rule, Instant now, long after, int limit);
}
