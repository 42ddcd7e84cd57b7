// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the queue items that are being retried. An item is <em>requeued</em> if it has been dead and is live again. */
public interface ItemRetries {

    /** The most instances that {@link #failing} lists. */
    int MAX_FAILING = 10_000;

    /**
     * The progress of a requeued item since its last requeue.
     *
     * @param attempts its deliveries, including the current one
     * @param failures its counted failures
     * @param scheduled whether a retry schedule has requeued it since the last manual requeue
     */
    record Requeued(int attempts, int failures, boolean scheduled) {}

    /**
     * The requeued items of a queue, or its other stalled items. The components after {@code items} describe the oldest.
     *
     * @param age the time since it was enqueued
     * @param cause its last failure; empty if it was only deferred
     */
    record Stalled(
            String queue,
            boolean requeued,
            long items,
            String instance,
            Duration age,
            String cause,
            EntityRef entity,
            long version) {

        public String tenant() {
            return entity.tenant();
        }
    }

    /**
     * An instance that is {@linkplain #markFailing marked as failing}, and has live items that have failed.
     *
     * @param items the number of those items
     * @param age the time since the mark, or since the oldest of them was enqueued if that is shorter
     * @param cause the last failure of the oldest
     */
    record Failing(InstanceQueue instance, long items, Duration age, String cause) {}

    /** Returns those of some claimed items that are requeued, and that the caller still owns. */
    Map<Claim, Requeued> requeued(List<Claim> claims);

    /**
     * Counts a failure of a redelivered item among its scheduled retries, and returns their number. Does not count one
     * that precedes the original due time of a retry that was {@linkplain #retryScheduled brought forward}. Returns 0 if the caller
     * does not own the item.
     */
    int countTransientFailure(Claim claim);

    /** Counts an item's earlier attempts that were {@linkplain Claims.Holding.Mark#FAILED_CALL marked} since its last requeue. */
    int failedCalls(Claim claim);

    /**
     * Makes the items due that wait for a scheduled retry, and keeps its original due time until a failure is counted. It leaves out
     * deferrals and {@link #failedCalls}. A null tenant or instance id matches any.
     */
    void retryScheduled(String queue, @Nullable String tenant, @Nullable String id);

    /**
     * Sums up the live items of registered instances that are requeued or stalled, ordered by queue, requeued ones last.
     * Omits an item that was dead only because a filter rejected it, until it fails.
     *
     * @param attempts the number of deliveries from which an item can be stalled
     * @param failingAge the age from which such an item is stalled if it has failed
     * @param deferredAge the age from which it is stalled otherwise
     */
    List<Stalled> stalled(int attempts, Duration failingAge, Duration deferredAge);

    /** Sets or removes the mark of some instances. An existing mark keeps its time while its instance has a live, failed item. */
    void markFailing(List<Long> instances, boolean fails);

    /** Lists the failing instances of a queue that are not paused, oldest first. It visits no instance without a held item. */
    List<Failing> failing(String queue);

    /**
     * Returns those of some instances that may have a manual requeue or retry waiting, with one index probe each. The result
     * includes all that {@link Claims.Claimed#requeued} would, and may include paused instances and blocked items.
     */
    Set<Long> withManualRetries(List<Long> instances);

    /** Counts the instances of a queue that are not paused, up to a limit. */
    int countActive(String queue, int limit);
}
