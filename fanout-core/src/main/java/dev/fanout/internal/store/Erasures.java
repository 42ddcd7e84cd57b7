// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Erases the data of entities. Every operation is one durable transaction, and can be repeated. */
public interface Erasures {

    /** The header of every erased event. Its value is {@code true} for a tombstone, or {@link #KEPT}. */
    String HEADER = "fanout-erased";

    /** The value of {@link #HEADER} for a deletion that has kept its type and payload. */
    String KEPT = "kept";

    /** The header of a tombstone that has replaced a deletion, with that deletion's type. Its prefix keeps it from sinks. */
    String DELETION_HEADER = "local-fanout-deletion";

    /** Returns the type of the deletion that a tombstone has replaced. In a replay, that deletion has no effect left to undo. */
    static Optional<String> replacedDeletion(Event event) {
        return Optional.ofNullable(
                event.erased() && !event.replayed() ? event.headers().get(DELETION_HEADER) : null);
    }

    /** The text that replaces a failure cause. */
    String CAUSE = "erased";

    /** Returns whether an event is an erasure's tombstone or a kept deletion. Neither may be given up, or fail a filter function. */
    static boolean covers(Event event) {
        return event.deleted() && event.headers().containsKey(HEADER);
    }

    /** Returns whether an event is a kept deletion. */
    static boolean isKept(Event event) {
        return covers(event) && !event.erased();
    }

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
     *   <li>except that any other deletion whose payload holds only the id and the tenant keeps its type, payload and
     *       revision, and is marked as {@link #KEPT}. One with further values gets the {@link #DELETION_HEADER};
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

    /** Acts as {@link #clearCauses}, but need not read or change the rows that name other entities. */
    long clearCausesOf(EntityRef entity, Duration grace, int limit);

    /**
     * Removes the names of a tenant's empty rollup groups. The memory store has no rollups.
     *
     * @param tenant the tenant
     */
    void removeEmptyGroups(String tenant);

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

    /** Where a search continues. Only the store that returned it knows what the components mean. */
    record SearchPosition(int part, long number, String major, String minor) {}

    /**
     * The result of {@link #search}.
     *
     * @param hits the entities that hold the value; one may occur several times, also on other pages
     * @param done the units of work of this page
     * @param total on the first page, an estimate of the units of all pages; otherwise 0
     * @param next null after the last page
     */
    record SearchPage(
            List<EntityRef> hits,
            long done,
            long total,
            @Nullable SearchPosition next) {}

    /**
     * Searches a page of the timers, states and events. It writes nothing, and passes the value to no log or exception.
     *
     * @param after null for the first page
     * @param limit the maximum number of rows to examine, whether or not they match
     */
    SearchPage search(ValueSearch search, @Nullable SearchPosition after, int limit);

    // Which children and queue instances may hold data of erased entities

    /**
     * The types that an entity's events may have had. They are stored per entity type, because a type can reveal
     * personal data.
     *
     * @param names the types of all events that were erased from entities of this type
     * @param complete false if some of this entity's events were pruned first, or erased by an earlier release
     */
    record ErasedTypes(Set<String> names, boolean complete) {}

    /**
     * What is known about an entity and a child.
     *
     * @param erasedVersion the version of the tombstone that ended the last erasure
     * @param keptDeletion the stored type of the event before that tombstone, if it is a kept deletion that the child has
     *     neither discarded nor passed to a fallback
     * @param received whether the child, or a child below it, has applied or parked an event of the entity
     * @param unrecorded whether the child may hold the entity without a gate: the entity is older than the attachment,
     *     the child needs a rebuild or has discarded events, or a child below it is being rebuilt. A new generation
     *     starts empty, so the serving one's gates do not count
     * @param attachedBefore whether the attachment is older than the erasure
     * @param hadOtherFilter whether an earlier attachment with another filter may have received the entity
     * @param filters the child's stored filter and its {@linkplain FilterHistories history}, in their stored form
     */
    record OfChild(
            long erasedVersion,
            @Nullable String keptDeletion,
            boolean received,
            boolean unrecorded,
            boolean attachedBefore,
            boolean hadOtherFilter,
            Set<String> filters,
            ErasedTypes types) {}

    /**
     * What is known about an entity and the instances of a queue.
     *
     * @param received the instances that were given an event of the entity, or for which it is blocked
     * @param unrecorded the instances whose record of the entity may have expired under an earlier release
     */
    record OfQueue(Set<Long> received, Set<Long> unrecorded, ErasedTypes types) {}

    /** Returns, for each erased entity among the given ones, the version of the tombstone that ended its last erasure, by entity number. */
    Map<Long, Long> erasedVersions(Collection<Long> entities);

    /**
     * Reads the evidence for a child that is not a queue, by entity number. If the result lacks an entity, the engine delivers the
     * entity's tombstones everywhere.
     */
    Map<Long, OfChild> ofChild(Attachment child, Collection<Long> entities);

    /** Acts as {@link #ofChild} for a queue. Costs an index probe per entity and instance of its tenant. */
    Map<Long, OfQueue> ofQueue(String queue, Collection<Long> entities);
}
