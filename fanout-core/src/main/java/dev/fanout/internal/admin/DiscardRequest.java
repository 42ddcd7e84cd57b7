// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.EventRequests.Request;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks the owner of a partition to give up one event, and waits for its answer. */
record DiscardRequest(Storage<?> store, Attachment attachment, EntityRef entity, long version) {

    private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();

    DiscardResult submit(Duration timeout) {
        EventRequests discards = store.eventRequests();
        Layout layout = store.leases().survey().layout();
        if (find(discards).filter(Request::accepted).isPresent()) {
            return DiscardResult.DISCARDED;
        }
        if (isApplied()) {
            return discardItems(discards, timeout);
        }
        if (attachment.paused()) {
            return DiscardResult.NO_ANSWER;
        }
        int partition = layout.stream(attachment.stream()).orElseThrow().partition(entity, layout.reading(attachment));
        discards.request(attachment, partition, entity, version);
        // The request must outlive the owner, or the next one would hang in the same call.
        return FailureFacts.hung(store, attachment, entity, version) ? DiscardResult.PENDING : await(discards, timeout);
    }

    private DiscardResult await(EventRequests discards, Duration timeout) {
        Platform platform = store.platform();
        long end = platform.nanoTime() + AsyncCalls.nanos(timeout);
        boolean interrupted = false;
        try {
            for (Optional<Request> found = find(discards); found.isPresent(); found = find(discards)) {
                long left = interrupted ? 0 : end - platform.nanoTime();
                if (found.get().accepted()) {
                    return DiscardResult.DISCARDED;
                }
                if (left <= 0 && discards.remove(attachment, found.get())) {
                    return DiscardResult.NO_ANSWER;
                }
                platform.await(new CompletableFuture<>(), Math.clamp(left, 0, POLL_NANOS));
                // A connection pool may refuse an interrupted thread.
                interrupted |= Thread.interrupted();
            }
            return isApplied()
                    ? discardItems(discards, Duration.ofNanos(interrupted ? 0 : Math.max(0, end - platform.nanoTime())))
                    : DiscardResult.NOT_FAILING;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** A queue's gate passes an event when it is enqueued, and says nothing about its consumers. */
    private DiscardResult discardItems(EventRequests discards, Duration timeout) {
        if (!attachment.isQueue()) {
            return DiscardResult.APPLIED;
        }
        String queue = attachment.child();
        Platform platform = store.platform();
        long end = platform.nanoTime() + AsyncCalls.nanos(timeout);
        DiscardResult result = discards.discardItems(queue, entity, version);
        while (result == DiscardResult.NO_ANSWER && end - platform.nanoTime() > 0) {
            platform.await(new CompletableFuture<>(), Math.clamp(end - platform.nanoTime(), 0, POLL_NANOS));
            if (Thread.currentThread().isInterrupted()) {
                break;
            }
            result = discards.discardItems(queue, entity, version);
        }
        if (result == DiscardResult.APPLIED || result == DiscardResult.NOT_FAILING) {
            discards.instanceHolding(queue, entity, version).ifPresent(instance -> {
                throw new IllegalArgumentException(
                        "nothing was changed: the filter of instance '" + instance + "' of queue "
                                + queue + " holds version " + version + " of " + entity + ". "
                                + ProblemText.queueDiscardRemedy(queue, instance, entity));
            });
        }
        return result;
    }

    private Optional<Request> find(EventRequests discards) {
        return discards.requests(attachment).stream()
                .filter(discard -> discard.entity().equals(entity) && discard.version() == version)
                .findAny();
    }

    private boolean isApplied() {
        return store.cursors().gate(attachment, entity).version() >= version;
    }
}
