// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.Budget;
import dev.fanout.internal.cursor.Delivery;
import dev.fanout.internal.cursor.Handler;
import dev.fanout.internal.cursor.Ledger;
import dev.fanout.internal.cursor.Passing;
import dev.fanout.internal.cursor.Sources;
import dev.fanout.internal.step.WarningThrottle;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Platform;

/**
 * The waiting lines that a queue fills: what all its partitions on a node share.
 *
 * @param attachment the queue's attachment
 * @param partitions how many partitions its stream has
 * @param subscriptions its instances
 * @param settings the numbers
 * @param budget how much may be read at once
 * @param listener who hears of instances that get nothing
 * @param strange hears that instances filter by functions that are not registered here
 * @param warnings limits warnings that can occur once per entity or instance
 */
public record Lines(
        Attachment attachment,
        int partitions,
        Subscriptions subscriptions,
        Settings settings,
        Budget budget,
        FanoutListener listener,
        Runnable strange,
        WarningThrottle warnings)
        implements Delivery.Maker {

    @Override
    public <T> Delivery<T> make(
            Passing passing, Handler handler, Ledger<T> ledger, Sources<T> sources, Platform platform) {
        return new QueueDelivery<>(this, passing, ledger, sources, platform);
    }
}
