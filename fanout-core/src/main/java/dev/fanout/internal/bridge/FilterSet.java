// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Filter;
import java.util.Set;

/**
 * Filters that are matched against an event together. Not thread-safe.
 *
 * @param <V> the type of a filter's owner, compared with {@code equals}
 */
public interface FilterSet<V> {

    /**
     * Adds a filter, replacing the owner's previous filter.
     *
     * @param owner the filter's owner
     * @param filter the filter
     */
    void put(V owner, Filter filter);

    /**
     * Removes a filter.
     *
     * @param owner the filter's owner
     * @return whether there was one
     */
    boolean remove(V owner);

    /**
     * Returns whether there is no filter.
     *
     * @return true if it is empty
     */
    boolean isEmpty();

    /**
     * Finds the filters that match an event.
     *
     * @param event the event
     * @return the owners of the matching filters
     * @throws CodecException if the payload must be read and is not JSON
     */
    Set<V> passing(Event event);
}
