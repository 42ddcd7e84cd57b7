// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;

/**
 * The entities that are parked for one instance of a queue, because its filter function went on failing for them. Their later events
 * wait behind the one that failed, however long the stream keeps its records.
 *
 * <p>Safe for use by many threads and nodes. Every method throws what those of {@link Queue} do.
 */
public interface ParkedEntities {

    /**
     * Lists them.
     *
     * @param limit how many at the most, 1 or more
     * @return the entities, those parked longest first; empty if there is no such instance
     */
    List<ParkedEntity> list(int limit);

    /**
     * Has the events of all of them shown again, in order, to the filter that the instance has then.
     *
     * @return how many entities these are
     */
    long requeue();

    /**
     * Has the events of one shown again, as {@link #requeue()} does.
     *
     * @param entity which one
     * @return false if it is not parked
     */
    boolean requeue(EntityRef entity);

    /**
     * Gives up the events that wait of one, and counts them in {@link Queue.Instance#discarded()}. Its later events come as usual.
     *
     * @param entity which one
     * @return false if it is not parked
     */
    boolean discard(EntityRef entity);
}
