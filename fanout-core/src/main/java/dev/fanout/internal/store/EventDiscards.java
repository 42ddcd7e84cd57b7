// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Optional;

/**
 * Stores the requests to give up single events. Any process requests, and the partition's owner accepts or removes the
 * request. An accepted one stays for the attachment's epoch, because a later owner may read the event again.
 *
 * <p>Also reads the {@linkplain EventOutcome outcomes} of the events that were given up. The transaction that gives an event up
 * stores its outcome, pruning deletes both together, and an erasure removes the cause.
 */
public interface EventDiscards {

    /**
     * The version of a request to retry an entity's failing event at once. No event has it, so the owner removes the request, also in
     * earlier releases, which ignore it.
     */
    long RETRY = 0;

    /** A request for the owner of a partition. */
    record Discard(long entityNo, EntityRef entity, long version, int partition, boolean accepted) {}

    /** Stores a request unless it exists or the entity is unknown, and notifies the nodes. */
    void request(Attachment attachment, int partition, EntityRef entity, long version);

    /** Returns the open and the accepted requests of the attachment's epoch, by entity number and version. */
    List<Discard> discards(Attachment attachment);

    /**
     * Deletes an event's items in the instances of a queue where it has failed, is deferred or is dead, and releases their entity.
     *
     * @return {@code NO_ANSWER}, with nothing deleted, if an instance has the event in flight; {@code NOT_FAILING} if it only waits
     *     for first calls; {@code APPLIED} if no instance has it
     */
    DiscardResult discardItems(String queue, EntityRef entity, long version);

    /** Returns an instance of a queue whose filter holds an event back. */
    Optional<String> instanceHolding(String queue, EntityRef entity, long version);

    /** Accepts a request, and returns whether it is accepted. It is not if it was removed, or the lease is stale. */
    boolean accept(Lease lease, Attachment attachment, Discard discard);

    /** Removes a request, unless it is accepted. Returns whether it did. */
    boolean remove(Attachment attachment, Discard discard);

    /** Reads the events of an entity that a child has discarded, or whose fallback it has run, by version. */
    List<EventOutcome> outcomes(Attachment attachment, long entityNo);

    /**
     * Reads the states of an entity's items in the instances of a queue, in one snapshot, by version and instance. An item that is
     * done is listed only if it is its instance's newest.
     */
    List<EventOutcome> itemStates(String queue, long entityNo);

    /** An event that a fallback has handled, and its position among the child's fallbacks. */
    record Fallback(EntityRef entity, Parked.Position position, EventOutcome outcome) {}

    /** Lists a child's fallbacks before a position, newest first. */
    List<Fallback> fallbacks(Attachment attachment, Parked.Position before, int limit);

    /** Counts a child's fallbacks, up to a limit. */
    long countFallbacks(Attachment attachment, int limit);
}
