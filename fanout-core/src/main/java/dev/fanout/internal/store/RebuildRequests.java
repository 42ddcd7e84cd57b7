// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Rebuilds.Option;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Stores requests to start a rebuild, for a node that declares the child to execute. A request is pending until it is
 * answered or expires, and only its first answer counts. {@link Leases.Survey#requestedRebuilds()} shows the nodes that
 * requests are pending.
 */
public interface RebuildRequests {

    /**
     * A request to start a rebuild.
     *
     * @param id identifies the request
     * @param child the child's name
     * @param options the options of the rebuild
     */
    record Request(UUID id, String child, Set<Option> options) {

        /** Copies the set. */
        public Request {
            options = Set.copyOf(options);
        }
    }

    /**
     * The answer to a request.
     *
     * @param refusal the reason why no rebuild was started; empty if one was started or was already running
     */
    record Answer(Optional<String> refusal) {}

    /**
     * Stores a request and notifies the nodes. Also deletes the requests that expired more than an hour ago.
     *
     * @param request the request
     * @param timeout the time until the request expires, by the database's clock
     */
    void submit(Request request, Duration timeout);

    /**
     * Reads the pending requests.
     *
     * @return the requests, earliest expiry first
     */
    List<Request> pending();

    /**
     * Runs {@link RebuildRecords#begin} and answers a request, in one transaction.
     *
     * @param id the request's id
     * @param order the rebuild to start
     * @return false if the request is not pending; nothing was changed
     * @throws dev.fanout.StartRefusedException if {@link RebuildRecords#begin} would throw it; nothing was changed
     */
    boolean begin(UUID id, RebuildRecords.Order order);

    /**
     * Refuses or withdraws a request, even an expired one. Does nothing if the request is already answered.
     *
     * @param id the request's id
     * @param reason any text; the store sanitizes it with {@link Causes}
     */
    void refuse(UUID id, String reason);

    /**
     * Reads the answer to a request.
     *
     * @param id the request's id
     * @return the answer, or empty if there is none
     */
    Optional<Answer> answer(UUID id);
}
