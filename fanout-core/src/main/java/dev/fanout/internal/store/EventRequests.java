// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Optional;

/**
 * Stores the requests to give up or to retry single events. Any process requests, and the partition's owner accepts or removes the
 * request. An accepted one stays for the attachment's epoch, because a later owner may read the event again.
 */
public interface EventRequests {

    /**
     * The version of a request to retry an entity's failing event at once. No event has it, so the owner removes the request, also in
     * earlier releases, which ignore it.
     */
    long RETRY = 0;

    /** A request for the owner of a partition. */
    record Request(long entityNo, EntityRef entity, long version, int partition, boolean accepted) {}

    /** Stores a request unless it exists or the entity is unknown, and notifies the nodes. */
    void request(Attachment attachment, int partition, EntityRef entity, long version);

    /** Returns the open and the accepted requests of the attachment's epoch, by entity number and version. */
    List<Request> requests(Attachment attachment);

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
    boolean accept(Lease lease, Attachment attachment, Request request);

    /** Removes a request, unless it is accepted. Returns whether it did. */
    boolean remove(Attachment attachment, Request request);
}
