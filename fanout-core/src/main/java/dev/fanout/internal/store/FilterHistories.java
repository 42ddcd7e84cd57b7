// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores the filters that processes have declared for a child. A store's {@link dev.fanout.internal.store.Attachments} may implement it.
 * Opening the store adds a changed filter to the history. A history survives a rename and a rebuild.
 * A reattachment keeps its filters, because their nodes may still run, and what it awaits. It drops its notes.
 * Filters are in their stored form, with an empty text for no filter.
 *
 * <p>A node parks the events that only an <em>awaited</em> filter accepts. A filter that was never declared before becomes the only
 * awaited one. A return to a known filter looks like a rollback, so the newer of that filter and the current one is awaited too.
 */
public interface FilterHistories {

    /** The number of filters that a history keeps. MUST match set-filter.sql. */
    int LENGTH = 16;

    /**
     * The history of one child.
     *
     * @param current the filter of the process that was built last
     * @param filters the distinct filters, in the order of their first declaration
     * @param notes texts that the engine has stored with the history
     * @param awaited the awaited filters
     * @param awaitedTypes the types of the parked events. They stay awaited when a new filter is declared
     */
    record FilterHistory(
            String current, List<String> filters, Set<String> notes, Set<String> awaited, Set<String> awaitedTypes) {}

    /**
     * The numbers of a child's parked entities.
     *
     * @param waiting those that a filter has rejected, and that have no pending request
     * @param requested those that a filter has rejected, and that have one
     * @param failed the others
     */
    record Rejections(long waiting, long requested, long failed) {}

    /** Reads the histories of those attached children whose filter has ever changed, by name. */
    Map<String, FilterHistory> filterHistories(Collection<String> children);

    /** The part of a {@link FilterHistory} that every child has. */
    record Current(String filter, Set<String> notes) {}

    /** Reads the current filter of a child, whether or not it has ever changed. Works before the store is opened. */
    Current currentFilter(String child);

    /**
     * Adds and removes notes atomically.
     *
     * @param replaced the filter to replace with {@code replacement}, if it is still the current one
     */
    void updateFilterHistory(String child, Set<String> added, Set<String> removed, String replaced, String replacement);

    /** Marks a child and all children downstream of it as needing a rebuild. */
    void markIncomplete(int attachment);

    /** Awaits a filter if it is still the current one, and adds and removes awaited types. */
    void updateAwaited(String child, String filter, Set<String> addedTypes, Set<String> removedTypes);

    /** Forgets the awaited filters and types of a child, and those of its instances if it is a queue. */
    void forgetAwaited(String child);

    /** Counts a child's parked entities, each kind up to {@link Parked#MAX_COUNTED}. */
    Rejections rejections(Attachment attachment);

    /** Requests a requeue of the entities that were rejected by a filter with another fingerprint. Pending requests stay. */
    void requeueRejected(Attachment attachment, String except);

    /**
     * Records the filter that a process declares for a stored instance. A known filter is awaited again if it widens the stored one.
     * A new one is always awaited, and replaces the others unless an instance with this id has rejected items.
     *
     * @param found the filter that was stored before the declaration
     */
    void declareInstanceFilter(String queue, InstanceSpec instance, Filter found, boolean widens);

    /** Reads the awaited filters of an instance. */
    List<Filter> awaitedFilters(String queue, InstanceSpec instance);

    /** Marks an item with the fingerprint of the filter that rejects it, until its next claim. Its lease MUST have been extended. */
    void rejectItem(Claim item, String fingerprint);

    /** Lists the dead items that were rejected by a filter with another fingerprint. A null tenant matches all, and then so does a null id. */
    List<Claim> rejectedItems(String queue, @Nullable String tenant, @Nullable String id, String except, int limit);
}
