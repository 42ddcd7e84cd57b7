// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Children.ParkedCause;
import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads parked (dead-lettered) events and stores operators' requests to requeue or discard them. Only the partition's
 * owner changes parked events, through {@link Cursors.Checkpoint}, so a requeue cannot race with parking.
 */
public interface Parked {

    /** The action that an operator requests. */
    enum Action {
        /** Redeliver the parked events in order. */
        REQUEUE,
        /** Discard the parked events. */
        DISCARD
    }

    /**
     * A pending request for one entity.
     *
     * @param entityNo the entity number
     * @param entity the entity
     * @param wish the requested action
     * @param upTo the highest version that was parked at the time of the request; later versions are not covered.
     *     A store may give 0 for a scheduled retry, which then yields to the other requests
     * @param asks the number of requests since the entity was parked, from 1; distinguishes this request from a later
     *     one
     */
    record Request(long entityNo, EntityRef entity, Action wish, long upTo, int asks) {}

    /**
     * Reads the pending requests in one partition of a child.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param limit the maximum number of entities
     * @return the requests, oldest first, but those whose {@code upTo} is 0 last
     */
    List<Request> requests(Layout.Attachment attachment, int partition, int limit);

    /**
     * Reads the parked events of an entity in version order, in one statement.
     *
     * @param attachment the child's attachment
     * @param entityNo the entity number
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads; the first event is always returned
     * @return the events, with their original positions and replay flags
     */
    List<LogRecord> events(Layout.Attachment attachment, long entityNo, int limit, long bytes);

    /**
     * Reads the parked events of an entity below a version, newest first. The default reads all of the entity's parked
     * events, and ignores {@code bytes}.
     *
     * @param attachment the child's attachment
     * @param entityNo the entity number
     * @param version the version to start below
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads; the first event is always returned
     * @return the events, with their original positions and replay flags
     */
    default List<LogRecord> eventsBefore(
            Layout.Attachment attachment, long entityNo, long version, int limit, long bytes) {
        return events(attachment, entityNo, Integer.MAX_VALUE, Long.MAX_VALUE).stream()
                .filter(record -> record.event().version() < version)
                .sorted(Comparator.comparingLong(
                                (LogRecord record) -> record.event().version())
                        .reversed())
                .limit(limit)
                .toList();
    }

    /**
     * Counts the parked events in a range of positions. These events do not count as lost when retention removes them
     * from the log.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param from the first position, inclusive
     * @param to the end position, exclusive
     * @return the number of events
     */
    long count(Layout.Attachment attachment, int partition, long from, long to);

    /**
     * Stores a request for the partitions' owners to execute, and notifies the nodes.
     *
     * @param attachment the child's attachment
     * @param entity the entity; empty for all parked entities
     * @param wish the requested action
     * @return the number of entities affected
     */
    long request(Layout.Attachment attachment, Optional<EntityRef> entity, Action wish);

    /**
     * Lists parked entities.
     *
     * @param attachment the child's attachment
     * @param limit the maximum number of entities
     * @return the entities, longest parked first
     */
    List<ParkedEntity> list(Layout.Attachment attachment, int limit);

    /**
     * A position in the order of parked entities: by parking time, then by entity number.
     *
     * @param parkedAt when the entity was parked
     * @param entityNo the entity number
     */
    record Position(Instant parkedAt, long entityNo) {

        /** The position before all entities. */
        public static final Position START = new Position(Instant.EPOCH, 0);
    }

    /**
     * Lists the parked entities after a position. The default throws {@link UnsupportedOperationException}.
     *
     * @param attachment the child's attachment
     * @param cause the key of a group; empty for all parked entities
     * @param after the position to start after
     * @param limit the maximum number of entities
     * @return the entities with their positions, in ascending order
     */
    default List<Map.Entry<Position, ParkedEntity>> page(
            Layout.Attachment attachment, Optional<String> cause, Position after, int limit) {
        throw unsupported("page");
    }

    /**
     * Looks up a parked entity. The default throws {@link UnsupportedOperationException}.
     *
     * @param attachment the child's attachment
     * @param entity the entity
     * @return the entity and its failure, or empty if it is not parked
     */
    default Optional<ParkedEntity> find(Layout.Attachment attachment, EntityRef entity) {
        throw unsupported("find");
    }

    /**
     * Reads how often an entity has failed. Each retry calls this, so it should not read the entity's parked events. The default
     * uses {@link #find}.
     *
     * @param attachment the child's attachment
     * @param request the request for the entity
     * @return the attempts, under the version of the event that failed last; empty if the entity is not parked
     */
    default Map<Long, Integer> attempts(Layout.Attachment attachment, Request request) {
        try {
            return find(attachment, request.entity())
                    .map(found -> Map.of(found.version(), found.attempts()))
                    .orElse(Map.of());
        } catch (UnsupportedOperationException olderStore) {
            return Map.of();
        }
    }

    /**
     * Groups the parked entities as {@link ParkedCause} describes. A key has 1 to 64 lower-case hexadecimal digits. The
     * default throws {@link UnsupportedOperationException}.
     *
     * @param attachment the child's attachment
     * @param limit the maximum number of groups
     * @return the groups, largest first; groups of equal size are ordered by their first position
     */
    default List<ParkedCause> causes(Layout.Attachment attachment, int limit) {
        throw unsupported("causes");
    }

    /**
     * Stores a request like {@link #request} for each entity of a group. The default throws {@link
     * UnsupportedOperationException}.
     *
     * @param attachment the child's attachment
     * @param cause the key of the group
     * @param wish the requested action
     * @return the number of entities affected
     */
    default long requestByCause(Layout.Attachment attachment, String cause, Action wish) {
        throw unsupported("requestByCause");
    }

    private UnsupportedOperationException unsupported(String method) {
        return new UnsupportedOperationException(getClass().getName() + " does not implement Parked." + method);
    }
}
