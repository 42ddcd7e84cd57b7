// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Queue.State;
import dev.fanout.spi.Queues;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How much more one partition of a queue may put into the lines of instances that have a limit.
 *
 * <p>What waits is counted when this is used up, and not for each event: an instance far from its limit costs nothing. Partitions
 * fill a line at the same time and don't hear of each other, so each takes its share of what is free, writes, and counts again.
 */
final class DepthQuota {

    private final Queues queues;
    private final int partitions;
    private final Map<Long, Places> left = new HashMap<>();

    /** How many are left, under which limit. */
    private record Places(int left, int limit) {}

    DepthQuota(Queues queues, int partitions) {
        this.queues = queues;
        this.partitions = partitions;
    }

    /**
     * Takes a place in an instance's line.
     *
     * @param one the instance
     * @param unwritten how many it has taken that are not written yet
     * @return what the instance is if it gets none: saturated, or to be looked at again when those are written; null if it gets one
     */
    @Nullable
    State take(Subscriber one, int unwritten) {
        if (one.depthLimit() == Integer.MAX_VALUE) {
            return null;
        }
        Places known = left.get(one.no());
        int places = known == null || known.limit() != one.depthLimit() ? 0 : known.left();
        if (places == 0) {
            if (unwritten > 0) {
                return State.CATCHING_UP;
            }
            places = share(one);
        }
        left.put(one.no(), new Places(Math.max(0, places - 1), one.depthLimit()));
        return places > 0 ? null : State.SATURATED;
    }

    private int share(Subscriber one) {
        int waiting = queues.depths(Set.of(one.no()), one.depthLimit()).getOrDefault(one.no(), 0);
        int free = one.depthLimit() - waiting;
        return free <= 0 ? 0 : Math.max(1, free / partitions);
    }

    /** Which of some instances have worked off half of what may wait. */
    Set<Long> halfEmpty(List<Subscriber> some) {
        if (some.isEmpty()) {
            return Set.of();
        }
        int most = some.stream().mapToInt(Subscriber::depthLimit).max().orElse(0);
        Map<Long, Integer> depths =
                queues.depths(some.stream().map(Subscriber::no).toList(), most);
        return some.stream()
                .filter(one -> depths.getOrDefault(one.no(), 0) <= one.depthLimit() / 2)
                .map(Subscriber::no)
                .collect(Collectors.toSet());
    }

    /** Counts again, whatever is left. */
    void clear() {
        left.clear();
    }
}
