// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.bridge.PeriodicWork.Batch;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Runs a child's {@link PeriodicWork} between the steps of its cursor, and so under the child's lease.
 *
 * <p>A notification starts a batch of changes at once. While batches follow each other closely, they make writers skip NOTIFY, which
 * would serialize their commits. After such a batch, or after finding changes without a notification, the worker polls at
 * intervals that double up to the poll interval. A writer that did not notify therefore waits about as long as it took to
 * commit, and never longer than the poll interval.
 */
public final class PeriodicWorker extends ForwardingWorker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(PeriodicWorker.class);
    private static final long SHORTEST_PAUSE = Duration.ofMillis(2).toNanos();
    private static final long LONGEST_PAUSE = Duration.ofDays(1).toNanos();

    private final PeriodicWork work;
    private final OwnedPartition partition;
    private final Runnable signal;
    private final Backoff backoff;
    private final CursorReporter reporter;
    private final AtomicBoolean expected = new AtomicBoolean();

    private long stepDueAt;
    private long dueAt;
    private long busyUntil;
    private long pause = LONGEST_PAUSE;
    private int failures;

    PeriodicWorker(
            Worker cursor, PeriodicWork work, OwnedPartition partition, CursorReporter reporter, Runnable signal) {
        super(cursor);
        this.work = work;
        this.partition = partition;
        this.signal = signal;
        this.backoff = new Backoff(partition.platform(), Duration.ofMillis(100), Duration.ofSeconds(5));
        this.reporter = reporter;
        this.dueAt = partition.now();
        this.stepDueAt = dueAt;
        this.busyUntil = dueAt;
    }

    /** Thread-safe. */
    public void notified(String topic) {
        if (topic.equals(work.topic())) {
            wake();
        }
    }

    /** Requests a batch, if the work has a topic. Thread-safe. */
    public void wake() {
        if (work.topic() != null) {
            expected.set(true);
            signal.run();
        }
    }

    @Override
    public NextStep step() throws Exception {
        String topic = work.topic();
        if (topic == null || !holdsLease()) {
            return deliverAndStep();
        }
        boolean due = partition.now() - dueAt >= 0 || (failures == 0 && expected.get());
        if (due) {
            poll(topic);
        }
        NextStep next = deliverAndStep();
        return next.orSooner(new NextStep(Math.max(0, dueAt - partition.now()), !due || failures > 0));
    }

    private NextStep deliverAndStep() throws Exception {
        NextStep next = delivery.step();
        if (!holdsLease()) {
            return next;
        }
        if (partition.now() - stepDueAt >= 0) {
            long delay = call(work::step).toNanos();
            stepDueAt = partition.now() + delay;
        }
        return next.orSooner(new NextStep(Math.max(0, stepDueAt - partition.now()), true));
    }

    private void poll(String topic) {
        boolean announced = expected.getAndSet(false);
        // The lease can end during the probe. The poll then stays due.
        if (!announced && !(probe(topic) && holdsLease())) {
            return;
        }
        boolean busy = partition.now() - busyUntil < 0;
        Batch batch;
        try {
            batch = call(() -> work.resolve(busy));
        } catch (RuntimeException | Error failure) {
            backOff(failure);
            return;
        }
        failures = 0;
        schedule(busy || (!announced && batch != Batch.EMPTY) ? SHORTEST_PAUSE : 2 * pause);
        if (batch != Batch.EMPTY) {
            busyUntil = partition.now() + SHORTEST_PAUSE;
            if (busy || batch == Batch.FULL) {
                dueAt = partition.now();
            }
        }
    }

    /** Returns whether changes may exist, and otherwise schedules the next poll. The runner reports an outage. */
    private boolean probe(String topic) {
        try {
            if (partition.storage().pendingChanges().exist(topic)) {
                return true;
            }
            failures = 0;
            schedule(2 * pause);
        } catch (StoreUnavailableException outage) {
            throw outage;
        } catch (RuntimeException failure) {
            backOff(failure);
        }
        return false;
    }

    private <R> R call(Supplier<R> action) {
        try (CallWatchdog watchdog =
                new CallWatchdog(partition.platform(), work.callTimeout(partition.settings()), reporter)) {
            return watchdog.call(null, action::get);
        }
    }

    private boolean holdsLease() {
        return partition.isHeld();
    }

    private void schedule(long nanos) {
        pause = Math.min(
                Math.min(nanos, LONGEST_PAUSE),
                NextStep.after(partition.settings().pollInterval()).nanos());
        dueAt = partition.now() + pause;
    }

    private void backOff(Throwable failure) {
        String name = partition.attachment().child();
        if (++failures == 1) {
            LOG.warn("child={} cannot resolve changes, and keeps trying", name, failure);
        }
        Duration delay = backoff.delay(failures);
        dueAt = partition.now() + delay.toNanos();
        reporter.periodicWorkFailed(failure, failures, delay);
    }
}
