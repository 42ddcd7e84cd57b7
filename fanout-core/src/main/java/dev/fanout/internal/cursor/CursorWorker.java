// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Delivery;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.FilterRunner;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.RetryTracker.Poison;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.delivery.SlabSizer;
import dev.fanout.internal.log.CacheInvalidation;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.UnreadableException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one partition to one child. Each step reads a batch at the cursor, drops the records that the filter or the
 * gate rejects, delivers the rest, waits for every acknowledgement, and then writes a checkpoint (gates and cursor),
 * fenced by the lease.
 *
 * <p>Delivery precedes the checkpoint, so a crash between them repeats events and never loses any. After a failure the
 * next step starts at the stored cursor; events acknowledged earlier are behind the cursor or their gate. The cursor
 * advances over all examined records, delivered or not.
 *
 * <p>The worker caches the position and gates that it wrote under its lease, and may read a batch from the {@link
 * LogCache}. The store rejects a checkpoint if the stored cursor differs, or if the log no longer holds the
 * checkpoint's last record as delivered (a crash lost an asynchronous commit). The worker then reloads everything. By
 * then an external store would have received newer events ahead of the repeated ones, so the worker also reloads after
 * every lost connection, before it delivers again.
 *
 * <p>If nothing of the child succeeds, the whole partition backs off and nothing is parked. If only some entities fail,
 * those alone back off, and are parked if they keep failing ({@link RetryTracker}).
 *
 * @param <T> the transaction handle of the store
 */
public final class CursorWorker<T> implements Worker, LogCache.Reader {

    /** A delayed child reads the database clock at least this often. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(30);

    private static final int FIRST_SLAB = 512;

    /**
     * Size of the first redelivery page. It is small because an entity's events are applied sequentially, within one
     * call's timeout.
     */
    private static final int FIRST_PAGE = 8;

    /** How long redelivery of parked events may run before the cursor gets a step. */
    private static final Duration REPLAYED_AT_ONCE = Duration.ofSeconds(1);

    private final Lease lease;
    private final Attachment attachment;
    private final StreamPartition partition;
    private final ChildRuntime<T> childRuntime;
    private final FilterRunner filterRunner;
    private final Delivery<T> delivery;
    private final CursorState<T> cursorState;
    private final PartitionReader partitionReader;
    private final SlabSelector slabSelector;
    private final ParkedRedelivery<T> parkedRedelivery;
    private final RetryTracker retryTracker;
    private final SlabSizer slabSizer;
    private final Settings settings;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;
    private final CursorReporter cursorReporter;
    private final Platform platform;
    private final Backoff backoff;
    private final Runnable signal;
    private final LogCache logCache;
    private final CacheInvalidation cacheInvalidation;
    private final AtomicBoolean asked = new AtomicBoolean(true);

    private volatile @Nullable Deadline sleep;

    private boolean over;
    private boolean lastWasFull;
    private boolean lingered;
    private @Nullable Deadline deadline;
    private @Nullable Deadline replaying;

    /** Creates the worker. Running {@code signal} requests a step. */
    public CursorWorker(
            Lease lease,
            Attachment attachment,
            StreamPartition partition,
            CursorStores<T> cursorStores,
            ChildRuntime<T> childRuntime,
            CursorContext cursorContext,
            Runnable signal) {
        this.lease = lease;
        this.attachment = attachment;
        this.partition = partition;
        this.childRuntime = childRuntime;
        this.logCache = cursorContext.logCache();
        this.cacheInvalidation = new CacheInvalidation(logCache);
        this.settings = cursorContext.settings();
        this.listener = cursorContext.listener();
        this.leaseGuard = cursorContext.leaseGuard();
        this.platform = cursorContext.platform();
        this.signal = signal;
        this.cursorReporter = new CursorReporter(attachment, partition.partition(), cursorContext);
        ProjectionInvoker projectionInvoker =
                new ProjectionInvoker(platform, settings.handlerTimeout(), cursorReporter, childRuntime.incarnation());
        this.cursorState = new CursorState<>(
                lease, attachment, partition.partition(), cursorStores.cursors(), settings.slabRecords());
        this.delivery = childRuntime.delivery(
                attachment.child(),
                cursorStores,
                projectionInvoker,
                cursorState,
                () -> leaseGuard.holds(lease),
                platform);
        this.filterRunner = new FilterRunner(
                childRuntime.childFilter(), childRuntime.way(), projectionInvoker, cursorStores.isPaged());
        MemoryBudget memoryBudget = cursorContext.memoryBudget();
        this.parkedRedelivery = new ParkedRedelivery<>(
                attachment,
                partition.partition(),
                cursorStores.parked(),
                childRuntime,
                filterRunner,
                delivery,
                new SlabSizer(memoryBudget, FIRST_PAGE),
                platform,
                cursorState,
                this::arrived);
        this.backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.retryTracker = new RetryTracker(childRuntime.childHealth(), settings, backoff);
        this.slabSizer = new SlabSizer(memoryBudget, FIRST_SLAB);
        this.partitionReader = new PartitionReader(partition, attachment, cursorStores, logCache);
        this.slabSelector = new SlabSelector(
                partitionReader,
                settings,
                memoryBudget,
                slabSizer,
                platform,
                childRuntime.spec().concurrency());
    }

    @Override
    public String name() {
        return lease.resource();
    }

    public String child() {
        return attachment.child();
    }

    public Attachment attachment() {
        return attachment;
    }

    @Override
    public StreamPartition partition() {
        return partition;
    }

    @Override
    public long position() {
        return cursorState.position();
    }

    @Override
    public void grown() {
        Deadline known = sleep;
        // Records published now cannot be due before the one that the worker is sleeping for.
        if (known == null || known.isOver(platform.nanoTime())) {
            signal.run();
        }
    }

    /** Signals that a requeue or discard of parked events was requested. */
    public void asked() {
        asked.set(true);
        signal.run();
    }

    /** Invalidates the cached state, which may be ahead of the store. The next step reloads it. */
    public void doubt() {
        cacheInvalidation.raise();
    }

    /**
     * Sets whether {@link #doubt()} will be called when a connection is lost. If not, every step starts by reading the
     * stored cursor.
     */
    public void trust(boolean told) {
        partitionReader.trust(told);
    }

    @Override
    public NextStep step() throws Exception {
        if (over) {
            return NextStep.ON_SIGNAL;
        }
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        sleep = null;
        Duration left = leftOfPause();
        if (!left.isZero()) {
            return NextStep.idleFor(left);
        }
        try {
            if (!partitionReader.isTrusted() && !cursorState.isAsStored()) {
                doubt();
            }
            if (cacheInvalidation.isRaised()) {
                forget();
            }
            Deadline turn = replaying;
            if ((turn == null || !turn.isOver(platform.nanoTime())) && asked.getAndSet(false)) {
                return replay();
            }
            replaying = null;
            return examine().orSooner(delivery.aside()).orSooner(asked.get() ? NextStep.NOW : NextStep.ON_SIGNAL);
        } catch (StoreUnavailableException lost) {
            doubt();
            // The batch may have been too large for the network timeout.
            slabSizer.slower();
            throw lost;
        } catch (FencedException stale) {
            over = true;
            listener.fenced(lease.resource());
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (ForgottenException forgotten) {
            listener.reloaded(lease.resource());
            doubt();
            return NextStep.NOW;
        } catch (UnreadableException | OutOfMemoryError tooMuch) {
            return withLess(tooMuch);
        } catch (RuntimeException failure) {
            cursorReporter.stepFailed(failure);
            throw failure;
        } finally {
            cursorState.rest(logCache.cursors());
        }
    }

    /** Shrinks the batch, down to one record, so that only the unreadable record blocks the cursor. */
    private NextStep withLess(Throwable tooMuch) {
        boolean lookedFurther = slabSelector.narrow(cursorState.position());
        doubt();
        forget();
        if (lookedFurther) {
            return NextStep.NOW;
        }
        if (slabSizer.isSlowest()) {
            return failing(Outcome.failed(tooMuch));
        }
        slabSizer.slower();
        cursorReporter.unreadable(cursorState.position(), slabSizer.records(), tooMuch);
        return NextStep.NOW;
    }

    private Duration leftOfPause() {
        Deadline known = deadline;
        return known == null ? Duration.ZERO : known.left(platform.nanoTime());
    }

    private void forget() {
        cacheInvalidation.settle();
        cursorState.forget();
        retryTracker.clear();
        slabSelector.forget();
        asked.set(true);
    }

    /** Processes one page of a requeue or discard request. */
    private NextStep replay() throws Exception {
        if (replaying == null) {
            replaying = new Deadline(platform.nanoTime(), REPLAYED_AT_ONCE);
        }
        ParkedRedelivery.Page page;
        boolean done = false;
        try {
            page = parkedRedelivery.next();
            done = !page.worked();
        } finally {
            if (!done) {
                asked.set(true);
            }
        }
        return page.refusal()
                .map(refusal -> DeliveryResult.isForAll(refusal) ? failing(refusal) : NextStep.NOW)
                .orElse(NextStep.NOW);
    }

    private NextStep examine() throws Exception {
        retryTracker.passed(cursorState.at().position(), cursorState.ahead());
        SlabSelector.View view = slabSelector.from(cursorState, retryTracker);
        if (view.records().isEmpty()) {
            lastWasFull = false;
            return view.dueIn().map(this::sleepUntilDue).orElse(NextStep.ON_SIGNAL);
        }
        if (isWorthFattening(view.records())) {
            lingered = true;
            return NextStep.after(settings.linger());
        }
        lingered = false;
        lastWasFull = !view.isFar() && view.slab() >= slabSizer.records();
        return deliver(view, platform.nanoTime());
    }

    private NextStep sleepUntilDue(Duration dueIn) {
        Duration length = dueIn.compareTo(LONGEST_SLEEP) < 0 ? dueIn : LONGEST_SLEEP;
        sleep = new Deadline(platform.nanoTime(), length);
        return NextStep.after(length);
    }

    /** Returns whether to wait for a small batch to grow. A busy cursor waits once; an idle one never waits. */
    private boolean isWorthFattening(List<LogRecord> slab) {
        return lastWasFull && !lingered && slab.size() < slabSizer.records() / 4;
    }

    private NextStep deliver(SlabSelector.View view, long begun) throws Exception {
        SlabPlanner slabPlanner = new SlabPlanner(
                view, filterRunner, cursorState, retryTracker, childRuntime.latestOnly(), platform, begun);
        SlabPlan plan = slabPlanner.plan();
        SlabCheckpointer<T> steps = new SlabCheckpointer<>(
                plan, cursorState, childRuntime, this::arrived, parkedRedelivery.parkedUpTo(plan.first()));
        Iterator<List<Due>> shares = slabSelector.shares(slabPlanner, retryTracker.entities());
        DeliveryAttempt<T> deliveryAttempt = new DeliveryAttempt<>(
                plan, shares, delivery, steps, retryTracker, () -> leaseGuard.holds(lease), platform);
        deliveryAttempt.run();
        List<Poison> poison = poison(plan, deliveryAttempt, begun);
        if (plan.hasNews(cursorState.at().position()) || !poison.isEmpty()) {
            Advance step = steps.step(poison.stream().map(Poison::blocked).toList());
            cursorState.writeOnly(step);
            steps.written(step);
            cursorReporter.parked(poison);
        }
        int before = cursorState.ahead().size();
        cursorState.ahead().putAll(plan.ahead());
        slabSelector.took(view, deliveryAttempt, platform.nanoTime() - begun);
        boolean standsStill = !deliveryAttempt.hasSucceeded()
                && poison.isEmpty()
                && cursorState.ahead().size() == before;
        Outcome refusal = deliveryAttempt.refusal();
        if (refusal != null && (deliveryAttempt.isOver() || (standsStill && retryTracker.isSuspect()))) {
            return failing(refusal);
        }
        report(refusal == null ? slabPlanner.refusal() : refusal, !poison.isEmpty());
        return standsStill && plan.settledFromStart() == 0
                ? retryTracker.rest(view.dueIn(), platform.nanoTime())
                : NextStep.NOW;
    }

    /** Selects the entities to park, and marks them as parked in the plan. */
    private List<Poison> poison(SlabPlan plan, DeliveryAttempt<T> deliveryAttempt, long begun) {
        boolean alone =
                !deliveryAttempt.hasSucceeded() && slabSelector.isTooQuiet(plan, retryTracker, attachment.isCopy());
        boolean cramped = !deliveryAttempt.hasSucceeded() && slabSelector.isFull(cursorState);
        List<Poison> poison = retryTracker.takePoison(plan, begun, platform.nanoTime(), alone, cramped);
        poison.forEach(one -> plan.park(one.record().entityNo()));
        return poison;
    }

    private void report(@Nullable Outcome refusal, boolean parked) {
        if (refusal != null && !parked) {
            cursorReporter.failed(
                    refusal,
                    cursorState.position(),
                    retryTracker.next(platform.nanoTime()).orElse(Duration.ZERO));
        } else if (retryTracker.isEmpty()) {
            cursorReporter.flows();
        }
    }

    /** Pauses the whole partition, because nothing succeeds or the projection asked for a pause. */
    private NextStep failing(Outcome refusal) {
        Duration length = refusal instanceof Outcome.Retry retry
                ? DeliveryResult.pause(retry)
                : backoff.pause(cursorReporter.failures() + 1);
        deadline = new Deadline(platform.nanoTime(), length);
        cursorReporter.failed(refusal, cursorState.position(), length);
        return NextStep.after(length);
    }

    private void arrived(Advance step, List<LogRecord> acknowledged) {
        childRuntime.wrote(step);
        cursorReporter.written(step, acknowledged);
    }
}
