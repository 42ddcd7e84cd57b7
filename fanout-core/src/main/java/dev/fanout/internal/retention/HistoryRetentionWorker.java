// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Pruning.Expired;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prunes the history while this node owns the retention lease: by the streams' policies ({@link HistoryPolicyPruner}),
 * and events that are older than {@link Settings#historyRetention()}. It
 * runs separately from {@link RetentionWorker}, so a slow batch does not delay log retention.
 *
 * <p>For that setting, the worker scans the history in insertion order, one batch per step, and remembers its position. A later pass
 * therefore examines only the events that have expired since. An event that the scan had to keep can become removable,
 * for example when its entity gets a newer event. The scan restarts for such events by a {@link ScanSchedule}, and at
 * once when a stream's last projection is detached.
 *
 * <p>The worker waits as long as each step took, which limits its share of one connection to a half during a pass. A
 * batch for the setting reads the whole log, so the worker also limits those to about 5% between passes.
 */
public final class HistoryRetentionWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(HistoryRetentionWorker.class);
    private static final int BATCH_SIZE = 10_000;
    private static final int PAUSE_TO_BATCH_RATIO = 20;

    private final Supplier<@Nullable Lease> ownedLease;
    private final Storage<?> store;
    private final Settings settings;
    private final LeaseGuard leaseGuard;
    private final Platform platform;
    private final Duration pause;
    private final ScanSchedule schedule;
    private final HistoryPolicyPruner policyPruner;
    private final ClockJumpDetector clock = new ClockJumpDetector();
    private final Set<String> reportedChildren = new HashSet<>();

    private Set<Integer> neededStreams = Set.of();
    private long position;
    private long removedInPass;
    private boolean inPass;

    /**
     * Creates the worker. It pauses for 60 reconcile intervals between passes, a minute by default.
     *
     * @param ownedLease supplies the retention lease, or null while this node does not own it
     */
    public HistoryRetentionWorker(
            Supplier<@Nullable Lease> ownedLease, Storage<?> store, Settings settings, LeaseGuard leaseGuard) {
        this.ownedLease = ownedLease;
        this.store = store;
        this.settings = settings;
        this.leaseGuard = leaseGuard;
        this.platform = store.platform();
        this.pause = settings.reconcileInterval().multipliedBy(60);
        this.schedule = new ScanSchedule(platform, pause);
        this.policyPruner = new HistoryPolicyPruner(store, pause);
    }

    @Override
    public String name() {
        return "history-retention";
    }

    /**
     * Leaves reporting outages to the other workers. This one polls rarely, and not at all once it has lost its lease, so it
     * would keep the recovery from being reported.
     */
    @Override
    public NextStep step() {
        try {
            return poll();
        } catch (StoreUnavailableException down) {
            return NextStep.idleFor(pause);
        }
    }

    private NextStep poll() {
        Lease lease = ownedLease.get();
        if (lease == null) {
            return NextStep.idleFor(pause);
        }
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        policyPruner.adoptReports(lease);
        long started = platform.nanoTime();
        Instant now = store.retention().now();
        if (clock.observe(now, started) != ClockJumpDetector.Verdict.STEADY) {
            return NextStep.after(nextPause()); // RetentionWorker reports a jump
        }
        boolean more;
        Duration rest;
        try {
            if (!settings.historyRetention().isZero()) {
                prune(lease, now.minus(settings.historyRetention()));
            }
            rest = Duration.ofNanos(platform.nanoTime() - started).multipliedBy(PAUSE_TO_BATCH_RATIO);
            more = policyPruner.step(lease, now) || inPass;
        } catch (FencedException stale) {
            return NextStep.after(pause); // RetentionWorker gives up the lease
        }
        Duration took = Duration.ofNanos(platform.nanoTime() - started);
        Duration wait = nextPause();
        return NextStep.after(more ? took : rest.compareTo(wait) > 0 ? rest : wait);
    }

    /** Shortens the pause while a hold is reported, because only a pass ends the report. */
    private Duration nextPause() {
        return policyPruner.hasReported() ? pause.dividedBy(6) : pause;
    }

    private void prune(Lease lease, Instant before) {
        HistoryDependents dependents = HistoryDependents.read(store);
        Set<Integer> needed = dependents.streams();
        if (!needed.containsAll(neededStreams) || (!inPass && schedule.isRestartDue())) {
            position = 0;
        }
        neededStreams = needed;
        Expired batch = store.pruning().expire(lease, before, needed, position, BATCH_SIZE);
        if (position == 0) {
            schedule.restart();
        }
        position = batch.last();
        inPass = batch.more();
        if (inPass) {
            schedule.countFullBatch();
        }
        removedInPass += batch.events();
        report(dependents, batch);
        if (!inPass && removedInPass > 0) {
            LOG.debug("pruned history before={} events={}", before, removedInPass);
            removedInPass = 0;
        }
    }

    /** Warns once for each child that prevents pruning, for as long as the child stays attached. */
    private void report(HistoryDependents dependents, Expired batch) {
        reportedChildren.retainAll(dependents.roots().keySet());
        Set<String> children = dependents.needing(batch.needed());
        if (reportedChildren.addAll(children)) {
            LOG.warn(
                    "history older than historyRetention={} is not pruned where children={} would need it to be"
                            + " rebuilt; keep it, detach them, or call rebuilds().pruneHistory(age, true)",
                    settings.historyRetention(),
                    children);
        }
    }
}
