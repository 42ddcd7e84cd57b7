// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Queue.Item;
import dev.fanout.Queue.Settled;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;

/**
 * Renews the leases of one consumer's items, from their claim until the store has recorded their outcome.
 *
 * <p>It is a worker of its own because the {@link ConsumerWorker} can block for longer than a lease while it waits for a pooled
 * connection to claim or to acknowledge.
 */
final class LeaseRenewer implements Worker {

    /** Renewal starts at half the lease, so this leaves time for four attempts. */
    private static final int RETRIES_PER_LEASE = 8;

    private final String name;
    private final ItemClaimer itemClaimer;
    private final ItemLeases itemLeases;
    private final Duration lease;
    private final Platform platform;
    private boolean failed;

    LeaseRenewer(String name, ItemClaimer itemClaimer, ItemLeases itemLeases, Duration lease, Platform platform) {
        this.name = name;
        this.itemClaimer = itemClaimer;
        this.itemLeases = itemLeases;
        this.lease = lease;
        this.platform = platform;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public NextStep step() {
        long now = platform.nanoTime();
        List<Item> due = itemLeases.toRenew();
        // After a failure nothing is due only if the items were settled, which also shows that the store is back.
        boolean idle = due.isEmpty() && !failed;
        if (!due.isEmpty()) {
            failed = true;
            Settled renewed = itemClaimer.extend(due, lease);
            itemLeases.renewed(renewed.done(), now);
            itemLeases.lost(renewed.lost());
        }
        failed = false;
        return new NextStep(Math.max(1, itemLeases.renewsIn()), idle);
    }

    @Override
    public Duration pause(Duration backoff) {
        Duration longest = lease.dividedBy(RETRIES_PER_LEASE);
        return backoff.compareTo(longest) < 0 ? backoff : longest;
    }
}
