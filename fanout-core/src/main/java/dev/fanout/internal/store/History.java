// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPage;
import dev.fanout.HistoryPolicy;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Stores the events of all entities in version order, and the rebuilds that replay them.
 * <p>A rebuild backfills a new attachment, whose cursors start at the child's positions when the rebuild begins. Events
 * that the child had examined by then come from the history, and all others come from the log. An event whose
 * transaction was still open is published later, so the cursor delivers it. The cursor also delivers records that are
 * not due yet: a delayed child that has examined nothing may be positioned after records whose delay has not elapsed,
 * and the new cursor then starts at the first of those.
 */
public interface History {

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

    /**
     * An entity and its number.
     *
     * @param no the entity number in the store
     * @param entity the entity
     * @param version the entity's version when it was read, which is an upper bound on its number of events
     */
    record Numbered(long no, EntityRef entity, long version) {}

    /**
     * Lists the entities in a range of numbers.
     *
     * @param from the first number, inclusive
     * @param to the last number, inclusive
     * @param limit the maximum number of entities
     * @return the entities, by ascending number
     */
    List<Numbered> entities(long from, long to, int limit);

    /**
     * One page of history.
     *
     * @param records the events that were appended to the requested stream, sorted by entity and version, without
     *     positions or publication times
     * @param examined the number of events examined, including those of other streams
     * @param entity the entity number of the last examined event; 0 if there was none
     * @param version the version of the last examined event
     * @param more whether the page ended before all requested entities were read
     */
    record Page(List<LogRecord> records, long examined, long entity, long version, boolean more) {

        /** Copies the list. */
        public Page {
            records = List.copyOf(records);
        }
    }

    /**
     * Reads the events of entities in one statement, which sees a prefix of each entity's versions. This method MUST NOT
     * page by insertion order: its caller may admit an event that committed after the rebuild began, and the gate would
     * then reject an earlier version that a page had missed.
     *
     * @param entities the entity numbers, ascending
     * @param after the version of the first entity to start after; 0 for all its events
     * @param stream the stream that the events must have been appended to
     * @param limit the maximum number of events to examine
     * @param bytes the maximum size of payloads and headers; the first event is always returned
     * @return the page
     * @throws UnreadableException if the result is too large to read at once
     */
    Page read(List<Long> entities, long after, int stream, int limit, long bytes);

    /**
     * Reads one entity's events, whichever streams they were appended to, and its range of stored versions in one
     * snapshot. The events carry the current incarnation.
     *
     * @param entity the entity
     * @param after the version to start after; 0 for all events
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads and headers; the first event is always returned
     * @return the page
     * @throws UnreadableException if the result is too large to read at once
     */
    HistoryPage readEntity(EntityRef entity, long after, int limit, long bytes);

    /**
     * Published events that a cursor has not reached.
     *
     * @param versions the lowest version, by entity number
     * @param next the position after the last record, or the requested position if there were no records
     */
    record Ahead(Map<Long, Long> versions, long next) {

        /** Copies the map. */
        public Ahead {
            versions = Map.copyOf(versions);
        }
    }

    /**
     * Reads which entities have records at or after a position.
     *
     * @param partition the partition
     * @param from the first position
     * @param limit the maximum number of records to examine
     * @return the entities found and the position to continue from
     */
    Ahead ahead(StreamPartition partition, long from, int limit);

    /**
     * Searches the records of {@link #ahead} for one entity, without reading the events of others.
     *
     * @param after the version to start after
     * @return the first version found; otherwise 0 if the log has {@code limit} positions or more from there on, or else empty
     */
    OptionalLong firstAhead(StreamPartition partition, long from, int limit, long entityNo, long after);

    /**
     * Reads which entities have unpublished events for a stream in the outbox. MUST exclude outbox rows for other
     * streams, because the same event may already have been published to this stream and delivered.
     *
     * @param stream the stream number
     * @return the lowest unpublished version, by entity number
     */
    Map<Long, Long> unpublished(int stream);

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
     * retained in a log, or is the last of its tenant (see {@link Tenants}), together with the later events of the same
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

    /**
     * The streams that an entity's stored events were appended to.
     *
     * @param entityNo the entity number
     * @param versions the highest version, by stream number
     * @param readFrom the lowest version that was read, if the limit was reached; otherwise 0
     */
    record Routed(long entityNo, Map<Integer, Long> versions, long readFrom) {

        /** Copies the map. */
        public Routed {
            versions = Map.copyOf(versions);
        }
    }

    /**
     * Reads the streams that an entity's newest stored events were appended to.
     *
     * @param entity the entity
     * @param limit how many events to read
     * @return the streams, or empty if none of those events was appended to a stream
     */
    Optional<Routed> routed(EntityRef entity, int limit);

    /**
     * The result of {@link #tenantsOf}.
     *
     * @param names the tenants that have the entity, ascending
     * @param complete whether every tenant was examined
     */
    record Tenants(List<String> names, boolean complete) {}

    /** Finds the tenants that have an entity of this type and id. Examines at most {@code limit} tenants, in ascending order. */
    Tenants tenantsOf(String type, String id, int limit);

    // History policies, and the removal of the events that they do not keep

    /** Begins the entity id of an event that has no id of its own. {@link #prune} may delete the entity with that event. */
    String GENERATED_ID_PREFIX = "fanout-unordered-";

    /** The entity type under which a baseline import stores its progress. */
    String BASELINE_TYPE = "fanout.baseline";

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
