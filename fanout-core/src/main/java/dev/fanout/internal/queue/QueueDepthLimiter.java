// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Queue.State;
import dev.fanout.internal.store.Queues;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how many more items one partition may enqueue for instances with a depth limit.
 * <p>The depth is counted only when the quota is used up, so an instance far below its limit costs nothing per event.
 * Partitions enqueue concurrently without coordination: each takes its share of the free capacity, writes, and counts
 * again.
 */
final class QueueDepthLimiter {

    private final Queues queues;
    private final int partitions;
    private final Map<Long, Remaining> left = new HashMap<>();

    /** The remaining quota, and the limit that it was computed for. */
    private record Remaining(int left, int limit) {}

    QueueDepthLimiter(Queues queues, int partitions) {
        this.queues = queues;
        this.partitions = partitions;
    }

    /**
     * Reserves capacity for one item.
     *
     * @param unwritten how many of the instance's reserved items are not written yet
     * @return null on success; otherwise SATURATED, or CATCHING_UP if the depth must be recounted after the pending
     *     write
     */
    @Nullable
    State reserve(CachedInstance instance, int unwritten) {
        if (instance.depthLimit() == Integer.MAX_VALUE) {
            return null;
        }
        Remaining known = left.get(instance.no());
        int places = known == null || known.limit() != instance.depthLimit() ? 0 : known.left();
        if (places == 0) {
            if (unwritten > 0) {
                return State.CATCHING_UP;
            }
            places = share(instance);
        }
        left.put(instance.no(), new Remaining(Math.max(0, places - 1), instance.depthLimit()));
        return places > 0 ? null : State.SATURATED;
    }

    private int share(CachedInstance instance) {
        int waiting =
                queues.backlogs(Set.of(instance.no()), instance.depthLimit()).getOrDefault(instance.no(), 0);
        int free = instance.depthLimit() - waiting;
        return free <= 0 ? 0 : Math.max(1, free / partitions);
    }

    /** Returns the instances that have drained to half their depth limit. */
    Set<Long> halfEmpty(List<CachedInstance> some) {
        if (some.isEmpty()) {
            return Set.of();
        }
        int most = some.stream().mapToInt(CachedInstance::depthLimit).max().orElse(0);
        Map<Long, Integer> depths =
                queues.backlogs(some.stream().map(CachedInstance::no).toList(), most);
        return some.stream()
                .filter(instance -> depths.getOrDefault(instance.no(), 0) <= instance.depthLimit() / 2)
                .map(CachedInstance::no)
                .collect(Collectors.toSet());
    }

    /** Discards all quotas, forcing a recount. */
    void clear() {
        left.clear();
    }
}
