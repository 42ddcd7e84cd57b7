// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cluster.Resource;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Lease;
import dev.fanout.spi.internal.PendingChanges;
import dev.fanout.spi.internal.engine.PeriodicWork;
import dev.fanout.spi.internal.engine.PeriodicWork.Batch;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a child's {@link PeriodicWork} between the steps of its cursor, and so under the child's lease.
 *
 * <p>A notification starts a batch of changes at once. While batches follow each other closely, they make writers skip NOTIFY, which
 * would serialize their commits. After such a batch, or after finding changes without a notification, the worker polls at
 * intervals that double up to the poll interval. A writer that did not notify therefore waits about as long as it took to
 * commit, and never longer than the poll interval.
 */
public final class PeriodicWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(PeriodicWorker.class);
    private static final long SHORTEST_PAUSE = Duration.ofMillis(2).toNanos();
    private static final long LONGEST_PAUSE = Duration.ofDays(1).toNanos();

    private final Worker cursor;

    /** Null if a wrapper hides the store's extensions. Each poll then resolves a batch. */
    private final @Nullable PendingChanges changes;

    private final PeriodicWork work;
    private final Lease lease;
    private final Resource.PartitionResource<?> child;
    private final CursorContext context;
    private final Runnable signal;
    private final Backoff backoff;
    private final CursorReporter reporter;
    private final AtomicBoolean expected = new AtomicBoolean();

    private long stepDueAt;
    private long dueAt;
    private long busyUntil;
    private long pause = LONGEST_PAUSE;
    private int failures;

    public PeriodicWorker(
            Worker cursor,
            @Nullable PendingChanges changes,
            PeriodicWork work,
            Lease lease,
            Resource.PartitionResource<?> child,
            CursorContext context,
            Runnable signal) {
        this.cursor = cursor;
        this.changes = changes;
        this.work = work;
        this.lease = lease;
        this.child = child;
        this.context = context;
        this.signal = signal;
        this.backoff = new Backoff(context.platform(), Duration.ofMillis(100), Duration.ofSeconds(5));
        this.reporter = new CursorReporter(child.attachment(), child.partition().partition(), null, context, () -> 0);
        this.dueAt = now();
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
        boolean due = now() - dueAt >= 0 || (failures == 0 && expected.get());
        if (due) {
            poll(topic);
        }
        NextStep next = deliverAndStep();
        return next.orSooner(new NextStep(Math.max(0, dueAt - now()), !due || failures > 0));
    }

    private NextStep deliverAndStep() throws Exception {
        NextStep next = cursor.step();
        if (!holdsLease()) {
            return next;
        }
        if (now() - stepDueAt >= 0) {
            long delay = call(work::step).toNanos();
            stepDueAt = now() + delay;
        }
        return next.orSooner(new NextStep(Math.max(0, stepDueAt - now()), true));
    }

    private void poll(String topic) {
        boolean announced = expected.getAndSet(false);
        // The lease can end during the probe. The poll then stays due.
        if (!announced && !(probe(topic) && holdsLease())) {
            return;
        }
        boolean busy = now() - busyUntil < 0;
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
            busyUntil = now() + SHORTEST_PAUSE;
            if (busy || batch == Batch.FULL) {
                dueAt = now();
            }
        }
    }

    /** Returns whether changes may exist, and otherwise schedules the next poll. The runner reports an outage. */
    private boolean probe(String topic) {
        try {
            if (changes == null || changes.exist(topic)) {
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
                new CallWatchdog(context.platform(), work.callTimeout(context.settings()), reporter)) {
            watchdog.begin();
            try {
                R result = action.get();
                watchdog.end();
                return result;
            } catch (Throwable failure) {
                if (watchdog.end()) {
                    throw watchdog.timeoutException(failure);
                }
                throw failure;
            }
        }
    }

    private boolean holdsLease() {
        return context.leaseGuard().holds(lease);
    }

    private void schedule(long nanos) {
        pause = Math.min(
                Math.min(nanos, LONGEST_PAUSE),
                NextStep.after(context.settings().pollInterval()).nanos());
        dueAt = now() + pause;
    }

    private void backOff(Throwable failure) {
        String name = child.attachment().child();
        if (++failures == 1) {
            LOG.warn("child={} cannot resolve changes, and keeps trying", name, failure);
        }
        Duration delay = backoff.delay(failures);
        dueAt = now() + delay.toNanos();
        reporter.store(FailureText.full(failure), FailurePolicy.kindOf(Outcome.failed(failure)), null);
        context.listener().failed(name, child.partition().partition(), failures, failure, delay);
    }

    private long now() {
        return context.platform().nanoTime();
    }

    @Override
    public Duration pause(Duration standard) {
        return cursor.pause(standard);
    }

    @Override
    public void finish() {
        cursor.finish();
    }

    @Override
    public String name() {
        return cursor.name();
    }
}
