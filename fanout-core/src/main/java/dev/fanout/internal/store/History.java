// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPage;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Reads the stored events of entities, and finds what a stream lacks of them. */
public interface History {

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

    /** Begins the entity id of an event that has no id of its own. {@link Pruning#prune} may delete the entity with that event. */
    String GENERATED_ID_PREFIX = "fanout-unordered-";

    /** The entity type under which a baseline import stores its progress. */
    String BASELINE_TYPE = "fanout.baseline";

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
}
