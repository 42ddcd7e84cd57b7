// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.lag.RecentFailures;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.spi.Platform;
import java.util.function.BiConsumer;

/**
 * What all cursors of a node share.
 *
 * @param logCache the records in memory
 * @param memoryBudget how much each may hold
 * @param settings the numbers
 * @param listener who hears of deliveries
 * @param leaseGuard whether leases may still be used
 * @param waiterRegistry who waits for events
 * @param recentFailures where failures are noted that others should see
 * @param strange hears of a child whose projection does not know an event, and why
 * @param platform time and randomness for pauses
 */
public record CursorContext(
        LogCache logCache,
        MemoryBudget memoryBudget,
        Settings settings,
        FanoutListener listener,
        LeaseGuard leaseGuard,
        WaiterRegistry waiterRegistry,
        RecentFailures recentFailures,
        BiConsumer<String, String> strange,
        Platform platform) {

    /**
     * Returns the same, but for what is remembered, and by which numbers.
     *
     * @param memory the records in memory
     * @param numbers the numbers
     * @return other surroundings
     */
    public CursorContext with(LogCache memory, Settings numbers) {
        return new CursorContext(
                memory, memoryBudget, numbers, listener, leaseGuard, waiterRegistry, recentFailures, strange, platform);
    }
}
