// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Deletes log records that are older than their stream's retention. Runs on one node of the cluster.
 *
 * <p>Each step deletes a bounded batch from every partition, and the worker pauses once no batch was full. It never
 * contends with appends or deliveries, which do not lock the rows that it deletes. The store keeps the records that a child has
 * not read, unless the child declares {@code dropBehind}. That child's cursor counts them as lost.
 *
 * <p>The cutoff derives from a database clock reading that was checked against this node's monotonic clock. The delete
 * statement MUST NOT read the clock again, because it may have jumped since. After a jump, nothing is deleted until
 * {@link ClockJumpDetector} trusts the clock again: a growing stream costs disk space, but one emptied by mistake loses
 * data.
 */
public final class RetentionWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RetentionWorker.class);

    private final Lease lease;
    private final Retention retention;
    private final Supplier<Layout> layout;
    private final Settings settings;
    private final Platform platform;
    private final LeaseGuard leaseGuard;
    private final PendingChanges pendingChanges;
    private final ClockJumpDetector clock = new ClockJumpDetector();
    private final Map<StreamPartition, Long> firstRetained = new HashMap<>();

    /** Creates the worker. It pauses for 60 reconcile intervals, a minute by default. */
    public RetentionWorker(
            Lease lease,
            Retention retention,
            Supplier<Layout> layout,
            Settings settings,
            Platform platform,
            LeaseGuard leaseGuard,
            PendingChanges pendingChanges) {
        this.lease = lease;
        this.retention = retention;
        this.layout = layout;
        this.settings = settings;
        this.platform = platform;
        this.leaseGuard = leaseGuard;
        this.pendingChanges = pendingChanges;
    }

    @Override
    public String name() {
        return lease.resource();
    }

    @Override
    public NextStep step() {
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        try {
            return poll();
        } catch (FencedException stale) {
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        }
    }

    private NextStep poll() {
        long nanos = platform.nanoTime();
        Instant now = retention.now();
        return switch (clock.observe(now, nanos)) {
            case STEADY -> remove(now) ? NextStep.NOW : pause();
            case JUMPED -> {
                LOG.warn(
                        "the database's clock jumped to now={}: no records are removed until it has run steadily for {};"
                                + " correct the clock",
                        now,
                        ClockJumpDetector.QUARANTINE);
                yield pause();
            }
            case FIRST, RECENTLY_JUMPED -> pause();
        };
    }

    private NextStep pause() {
        return NextStep.after(settings.reconcileInterval().multipliedBy(60));
    }

    /** Deletes one batch from each partition, and then collapses a backlog of pending changes.
     * Returns whether any batch was full, so that more may remain. */
    private boolean remove(Instant now) {
        Layout known = layout.get();
        boolean more = false;
        for (Layout.Stream stream : known.streams()) {
            Instant before = now.minus(known.retention(stream.no()));
            for (int partition = 0; partition < stream.partitions(); partition++) {
                more |= remove(new StreamPartition(stream.no(), partition), before);
            }
        }
        return more || pendingChanges.collapse();
    }

    private boolean remove(StreamPartition partition, Instant before) {
        long from = firstRetained.getOrDefault(partition, 0L);
        Retention.Batch batch = retention.remove(lease, partition, from, before, settings.slabRecords());
        firstRetained.put(partition, batch.next());
        return batch.records() >= settings.slabRecords();
    }
}
