// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.await.Waits;
import dev.fanout.internal.lag.Failures;
import dev.fanout.internal.node.Ownership;
import dev.fanout.spi.Platform;
import java.util.function.BiConsumer;

/**
 * What all cursors of a node share.
 *
 * @param slabs the records in memory
 * @param budget how much each may hold
 * @param settings the numbers
 * @param listener who hears of deliveries
 * @param ownership whether leases may still be used
 * @param waits who waits for events
 * @param failures where failures are noted that others should see
 * @param strange hears of a child whose projection does not know an event, and why
 * @param platform time and randomness for pauses
 */
public record Surroundings(
        Slabs slabs,
        Budget budget,
        Settings settings,
        FanoutListener listener,
        Ownership ownership,
        Waits waits,
        Failures failures,
        BiConsumer<String, String> strange,
        Platform platform) {

    /**
     * Returns the same, but for what is remembered, and by which numbers.
     *
     * @param memory the records in memory
     * @param numbers the numbers
     * @return other surroundings
     */
    public Surroundings with(Slabs memory, Settings numbers) {
        return new Surroundings(memory, budget, numbers, listener, ownership, waits, failures, strange, platform);
    }
}
