// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import java.util.List;
import java.util.Optional;

/**
 * Reads parked (dead-lettered) events and stores operators' requests to requeue or discard them. Only the partition's
 * owner changes parked events, through {@link Cursors.Advance}, so a requeue cannot race with parking.
 */
public interface Parked {

    /** The action that an operator requests. */
    enum Wish {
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
     * @param upTo the highest version that was parked at the time of the request; later versions are not covered
     * @param asks the number of requests since the entity was parked, from 1; distinguishes this request from a later
     *     one
     */
    record Request(long entityNo, EntityRef entity, Wish wish, long upTo, int asks) {}

    /**
     * Reads the pending requests in one partition of a child.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param limit the maximum number of entities
     * @return the requests, oldest first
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
    long request(Layout.Attachment attachment, Optional<EntityRef> entity, Wish wish);

    /**
     * Lists parked entities.
     *
     * @param attachment the child's attachment
     * @param limit the maximum number of entities
     * @return the entities, longest parked first
     */
    List<ParkedEntity> list(Layout.Attachment attachment, int limit);
}
