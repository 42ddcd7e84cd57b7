// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Delivery;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Platform;

/**
 * The waiting lines that a queue fills: what all its partitions on a node share.
 *
 * @param attachment the queue's attachment
 * @param partitions how many partitions its stream has
 * @param subscriptions its instances
 * @param settings the numbers
 * @param memoryBudget how much may be read at once
 * @param listener who hears of instances that get nothing
 * @param strange hears that instances filter by functions that are not registered here
 * @param warnings limits warnings that can occur once per entity or instance
 */
public record QueueContext(
        Attachment attachment,
        int partitions,
        Subscriptions subscriptions,
        Settings settings,
        MemoryBudget memoryBudget,
        FanoutListener listener,
        Runnable strange,
        WarningThrottle warnings)
        implements Delivery.Maker {

    @Override
    public <T> Delivery<T> make(
            ChildFilter childFilter,
            ProjectionInvoker projectionInvoker,
            CursorState<T> cursorState,
            CursorStores<T> cursorStores,
            Platform platform) {
        return new QueueDelivery<>(this, childFilter, cursorState, cursorStores, platform);
    }
}
