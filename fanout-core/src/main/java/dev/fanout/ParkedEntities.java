// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Instant;
import java.util.List;

/**
 * The entities that are parked for one queue instance because its filter function kept failing for them. Their later
 * events are kept behind the failed one, regardless of the stream's retention.
 *
 * <p>Safe for concurrent use by many threads and processes. The methods throw the same exceptions as those of {@link
 * Queue}.
 */
public interface ParkedEntities {

    /**
     * Lists the parked entities.
     *
     * @param limit the maximum number of results, 1 or more
     * @return the entities, longest parked first; empty if there is no such instance
     */
    List<ParkedEntity> list(int limit);

    /**
     * Requeues all parked events. The instance's current filter evaluates them again, in order.
     *
     * @return the number of entities
     */
    long requeue();

    /**
     * Requeues one entity's parked events, as {@link #requeue()} does.
     *
     * @param entity the entity
     * @return false if the entity is not parked
     */
    boolean requeue(EntityRef entity);

    /**
     * Discards one entity's parked events and counts them in {@link Queue.Instance#discarded()}. Its later events are
     * delivered normally.
     *
     * @param entity the entity
     * @return false if the entity is not parked
     */
    boolean discard(EntityRef entity);

    /**
     * Requeues, as {@link #requeue()} does, the entities that were parked at or before a time.
     *
     * @param until a time by the {@linkplain Inspector#databaseTime() database's clock}
     * @return the number of entities
     */
    long requeueUntil(Instant until);

    /**
     * Discards and counts exactly the events that an entity had when it was listed. Its later events are delivered
     * normally, also if they are parked by now.
     *
     * @param reviewed a result of {@link #list}
     * @return false if the entity is not parked, or was retried after it was listed
     */
    boolean discardReviewed(ParkedEntity reviewed);
}
