// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives fanout access to a derived store for {@link Children#verify} and {@link Children#repair}. The store must keep
 * each entity's version. It is compared with what the child has applied, so lag and filters cause no mismatch. An event
 * that the projection skips counts as applied, so {@link #held} must report its version.
 *
 * <p>Delivery continues during a repair, so a repair must not overwrite newer data with older data.
 */
public interface Inventory {

    /**
     * Reads the stored versions of entities.
     *
     * @param entities the entities, at most a few thousand
     * @return the last written {@link Event#gateVersion()} (or version) of each entity that the store holds; tombstones
     *     are optional
     * @throws Exception if the store cannot be read; the comparison stops
     */
    Map<EntityRef, Long> held(Collection<EntityRef> entities) throws Exception;

    /**
     * Lists the entities in the store. The default returns none, so excess entities go undetected unless this is
     * overridden.
     *
     * @param after the last entity of the previous page, or null to start
     * @param limit the maximum number of entities
     * @return the next entities, in any stable order; empty at the end
     * @throws Exception if the store cannot be read; the comparison stops
     */
    default List<EntityRef> list(@Nullable EntityRef after, int limit) throws Exception {
        return List.of();
    }

    /**
     * Writes an entity's last event as the child's projection would. If one event does not hold the complete data, read
     * the rest, for example from {@link Fanout#find the entity's state}.
     *
     * @param event the last event that the child applied
     * @throws Exception if the write fails
     */
    void reapply(Event event) throws Exception;

    /**
     * Removes an entity, with its version.
     *
     * @param entity the entity
     * @throws Exception if it cannot be removed
     */
    void remove(EntityRef entity) throws Exception;
}
