// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits the number of threads that hanging filter functions occupy, across the partitions of a queue on this node.
 *
 * <p>When a call of a filter function takes too long, {@link HangIsolatingFilterInvoker} stops waiting for it, but the call
 * keeps its thread until it returns. This class counts those calls, and refuses new ones at a limit. The limit applies per
 * registered function, so a function that hangs for every instance does not stop instances that use another. Thread-safe.
 */
final class HangingFilterCallLimiter {

    /** From this many calls on, an instance that hangs in one partition waits in the others too. */
    private static final int SOFT_LIMIT = 32;

    /** From this many calls on, every instance that uses the function waits. */
    private static final int HARD_LIMIT = 256;

    private final Map<String, Integer> byFunction = new HashMap<>();
    private final Map<Long, Integer> byInstance = new HashMap<>();
    private volatile int total;

    synchronized void add(CachedInstance instance) {
        byFunction.merge(instance.functionName(), 1, Integer::sum);
        byInstance.merge(instance.no(), 1, Integer::sum);
        total = total + 1;
    }

    synchronized void remove(CachedInstance instance) {
        byFunction.computeIfPresent(instance.functionName(), (name, calls) -> calls > 1 ? calls - 1 : null);
        byInstance.computeIfPresent(instance.no(), (no, calls) -> calls > 1 ? calls - 1 : null);
        total = total - 1;
    }

    /** Returns whether no further call may begin for the instance. */
    boolean isReached(CachedInstance instance) {
        if (total < SOFT_LIMIT) {
            return false;
        }
        synchronized (this) {
            int calls = byFunction.getOrDefault(instance.functionName(), 0);
            return calls >= (byInstance.containsKey(instance.no()) ? SOFT_LIMIT : HARD_LIMIT);
        }
    }
}
