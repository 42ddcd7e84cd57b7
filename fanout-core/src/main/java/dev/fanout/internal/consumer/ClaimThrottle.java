// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.ratelimit.TokenBucket;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holder;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Applies the rate limits of a queue's instances to claims. It takes permits before it claims, so no item waits under a
 * lease, and waiting counts no attempt. A limited instance is claimed from separately, because a claim has one limit for
 * all its instances. Thread-safe.
 */
final class ClaimThrottle {

    private final String queue;
    private final boolean claimsCopies;
    private final RateLimiter limiter;
    private final DepthMonitor depths;
    private final Platform platform;
    private final Consumer<InstanceQueue> onPermits;
    private final Set<Wake> wakes = ConcurrentHashMap.newKeySet();

    /** Claims items of some instances in the store. */
    @FunctionalInterface
    interface StoreClaim {
        List<Claim> claim(List<InstanceQueue> instanceQueues, int most, Duration lease);

        /** Returns for whom it claims. */
        default Holder holder() {
            return Holder.NONE;
        }
    }

    /** Includes the bucket, because a changed rate replaces it and needs another timer. */
    private record Wake(InstanceQueue instanceQueue, TokenBucket bucket) {}

    /** Creates the throttle of a queue. {@code onPermits} receives a skipped instance when it has permits again. */
    ClaimThrottle(
            String queue,
            boolean claimsCopies,
            RateLimiter limiter,
            DepthMonitor depths,
            Platform platform,
            Consumer<InstanceQueue> onPermits) {
        this.queue = queue;
        this.claimsCopies = claimsCopies;
        this.limiter = limiter;
        this.depths = depths;
        this.platform = platform;
        this.onPermits = onPermits;
    }

    boolean isLimited() {
        limiter.refreshIfStale();
        return limiter.isLimited(queue);
    }

    /** Claims up to {@code most} items from the instances in turn, and skips those that have no permits. */
    List<Claim> claim(List<InstanceQueue> instanceQueues, int most, Duration lease, StoreClaim store) {
        if (!isLimited()) {
            return store.claim(instanceQueues, most, lease);
        }
        Map<InstanceQueue, TokenBucket> buckets = new HashMap<>();
        for (InstanceQueue instanceQueue : instanceQueues) {
            TokenBucket bucket =
                    limiter.instanceBucket(queue, instanceQueue.tenant(), instanceQueue.id(), claimsCopies);
            if (bucket != null) {
                buckets.put(instanceQueue, bucket);
            }
        }
        List<InstanceQueue> candidates = withoutEmpty(instanceQueues, buckets);
        List<Claim> claimed = new ArrayList<>();
        try {
            for (int from = 0, to; from < candidates.size() && claimed.size() < most; from = to) {
                TokenBucket bucket = buckets.get(candidates.get(from));
                to = from + 1;
                while (bucket == null && to < candidates.size() && !buckets.containsKey(candidates.get(to))) {
                    to++;
                }
                int wanted = most - claimed.size();
                claimed.addAll(
                        bucket == null
                                ? store.claim(candidates.subList(from, to), wanted, lease)
                                : claimLimited(candidates.get(from), bucket, wanted, lease, store));
            }
        } catch (RuntimeException failure) {
            if (claimed.isEmpty()) {
                throw failure;
            }
            // Deliver what is claimed. The next claim hits the failure again.
        }
        return claimed;
    }

    /** Drops the empty instances that would make a reservation. They would show as throttled, and waste the permits. */
    private List<InstanceQueue> withoutEmpty(
            List<InstanceQueue> instanceQueues, Map<InstanceQueue, TokenBucket> buckets) {
        List<InstanceQueue> reserving = instanceQueues.stream()
                .filter(instanceQueue -> {
                    TokenBucket bucket = buckets.get(instanceQueue);
                    return bucket != null && bucket.needsReservation();
                })
                .toList();
        Set<InstanceQueue> checked = Set.copyOf(reserving);
        Set<InstanceQueue> withItems = Set.copyOf(depths.withItems(reserving));
        return instanceQueues.stream()
                .filter(instanceQueue -> !checked.contains(instanceQueue) || withItems.contains(instanceQueue))
                .toList();
    }

    private List<Claim> claimLimited(
            InstanceQueue instanceQueue, TokenBucket bucket, int wanted, Duration lease, StoreClaim store) {
        int permits = bucket.take(wanted);
        if (permits == 0) {
            wakeLater(new Wake(instanceQueue, bucket), bucket.waitTime());
            return List.of();
        }
        List<Claim> claimed = List.of();
        try {
            claimed = store.claim(List.of(instanceQueue), permits, lease);
            return claimed;
        } finally {
            bucket.settle(permits, claimed.size());
        }
    }

    private void wakeLater(Wake wake, Duration wait) {
        if (!wakes.add(wake)) {
            return;
        }
        try {
            platform.schedule(wait, () -> {
                wakes.remove(wake);
                onPermits.accept(wake.instanceQueue());
            });
        } catch (RejectedExecutionException shutDown) {
            // The engine is closed, so no consumer waits.
        }
    }
}
