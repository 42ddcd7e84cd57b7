// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Erases the data of entities. Every operation is one durable transaction, and can be repeated. */
public interface Erasures {

    /** The only header of an erased event. Its value is {@code true}. */
    String HEADER = "fanout-erased";

    /** The text that replaces a failure cause. */
    String CAUSE = "erased";

    /**
     * The result of {@link #erase}.
     *
     * @param examined how many leading entities of the list are done; at least 1
     * @param existing how many of those exist
     */
    record Batch(int examined, int existing) {}

    /**
     * Erases a prefix of the given entities. For each, under its lock, this method:
     *
     * <ul>
     *   <li>turns every event into a tombstone of type {@code <entity type>.deleted} with the payload {@code null},
     *       only the {@link #HEADER} and no idempotency key;
     *   <li>appends one more such tombstone to every stream that the entity has reached;
     *   <li>clears the state.
     * </ul>
     *
     * <p>An entity that has no events since its last erasure is left alone, unless a node of an earlier release may
     * have dropped its tombstone. Any change is visible in {@link
     * Leases.Incarnation#erasures()} and raises {@link Claims#generation()}.
     *
     * @param entities at least one entity; the store waits for at most one lock, so that it cannot cause a deadlock
     * @return how far the store got
     * @throws IllegalStateException if a node runs a release that drops the tombstones
     */
    Batch erase(List<EntityRef> entities);

    /**
     * Overwrites the stored failure causes that may quote erased events, and releases the entities that such events
     * have parked. That includes the causes that name no entity: the last failures of children, rebuilds and lagging
     * instances.
     *
     * @param grace for how long after an erasure a child's failure may still stem from an event as it was before
     * @param limit the maximum number of parked entities, of blocked entities and of queue items to change
     * @return how many of those were changed
     */
    long clearCauses(Duration grace, int limit);

    /**
     * Removes the names of a tenant's empty rollup groups. The default does nothing, for a store without rollups.
     *
     * @param tenant the tenant
     */
    default void removeEmptyGroups(String tenant) {}

    /**
     * Counts a tenant's entities, including erased ones.
     *
     * @param tenant the tenant
     * @return the number of entities
     */
    long count(String tenant);

    /**
     * Lists a page of a tenant's entities, including erased ones, in an order of the store's choice.
     *
     * @param tenant the tenant
     * @param after the entity to start after; empty for the first page
     * @param limit the maximum number of entities
     * @return the entities
     */
    List<EntityRef> entities(String tenant, Optional<EntityRef> after, int limit);
}
