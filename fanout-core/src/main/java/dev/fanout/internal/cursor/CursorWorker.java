// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cursor.SlabSelector.Lookahead;
import dev.fanout.internal.cursor.SlabSelector.Selection;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Delivery;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.FilterRunner;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.RetryTracker.Poison;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.delivery.SlabPlanner;
import dev.fanout.internal.delivery.SlabSizer;
import dev.fanout.internal.log.CacheInvalidation;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.RecordSource;
import dev.fanout.internal.lookahead.DeliveryOrder;
import dev.fanout.internal.lookahead.TenantLookahead;
import dev.fanout.internal.runtime.Backoff;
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
import org.jspecify.annotations.Nullable;

/**
 * Delivers one partition to one child. Each step runs a pipeline:
 *
 * <ol>
 *   <li><b>Select</b> a batch at the cursor ({@link SlabSelector}).
 *   <li><b>Plan</b> it, dropping the records that the filter or the gate rejects ({@link SlabPlanner}).
 *   <li><b>Deliver</b> the rest in {@link DeliveryOrder}, and wait for every acknowledgement ({@link DeliveryAttempt}).
 *   <li><b>Checkpoint</b> the gates and the cursor, fenced by the lease ({@link SlabCheckpointer}). A transactional projection
 *       commits its checkpoint during delivery, together with its own writes.
 * </ol>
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

    private static final int FIRST_BATCH = 512;

    /**
     * Size of the first redelivery page. It is small because an entity's events are applied sequentially, within one
     * call's timeout.
     */
    private static final int FIRST_PAGE = 8;

    private final Lease lease;
    private final Attachment attachment;
    private final StreamPartition partition;
    private final ChildRuntime<T> childRuntime;
    private final FilterRunner filterRunner;
    private final Delivery<T> delivery;
    private final CursorState<T> cursorState;
    private final PartitionReader partitionReader;
    private final SlabSelector slabSelector;
    private final DeliveryOrder deliveryOrder;
    private final ParkedRedelivery<T> parkedRedelivery;
    private final RetryTracker retryTracker;
    private final SlabSizer slabSizer;
    private final Settings settings;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;
    private final CursorReporter cursorReporter;
    private final Platform platform;
    private final CursorPacer pacer;
    private final Runnable signal;
    private final LogCache logCache;
    private final CacheInvalidation cacheInvalidation;
    private final RedeliveryScheduler redeliveryScheduler;

    private boolean fenced;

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
                childRuntime.childFilter(),
                childRuntime.pathFilter(),
                projectionInvoker,
                cursorStores.source() == RecordSource.HISTORY);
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
                this::onCheckpoint);
        this.redeliveryScheduler = new RedeliveryScheduler(platform);
        Backoff backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.pacer = new CursorPacer(platform, backoff);
        this.retryTracker = new RetryTracker(childRuntime.childHealth(), settings, backoff);
        this.slabSizer = new SlabSizer(memoryBudget, FIRST_BATCH);
        this.partitionReader = new PartitionReader(partition, attachment, cursorStores, logCache);
        TenantLookahead tenantLookahead = new TenantLookahead(partitionReader, settings, memoryBudget, platform);
        this.deliveryOrder = new DeliveryOrder(tenantLookahead, platform);
        this.slabSelector = new SlabSelector(
                partitionReader,
                tenantLookahead,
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
        // Records published now cannot be due before the one that the worker is sleeping for.
        if (!pacer.isSleeping()) {
            signal.run();
        }
    }

    /** Signals that a requeue or discard of parked events was requested. */
    public void parkedRequestArrived() {
        redeliveryScheduler.request();
        signal.run();
    }

    /** Invalidates the cached state, which may be ahead of the store. The next step reloads it. */
    public void invalidate() {
        cacheInvalidation.request();
    }

    /**
     * Sets whether {@link #invalidate()} will be called when a connection is lost. If not, every step starts by reading the
     * stored cursor.
     */
    public void setTrusted(boolean trusted) {
        partitionReader.setTrusted(trusted);
    }

    @Override
    public NextStep step() throws Exception {
        if (fenced) {
            return NextStep.ON_SIGNAL;
        }
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        pacer.wake();
        Duration left = pacer.remainingPause();
        if (!left.isZero()) {
            return NextStep.idleFor(left);
        }
        try {
            if (partitionReader.source().needsVerification() && !cursorState.isAsStored()) {
                invalidate();
            }
            if (cacheInvalidation.isRequested()) {
                reload();
            }
            if (redeliveryScheduler.tryClaimStep()) {
                return redeliverParked();
            }
            return processBatch()
                    .orSooner(delivery.runBackgroundWork())
                    .orSooner(redeliveryScheduler.isRequested() ? NextStep.NOW : NextStep.ON_SIGNAL);
        } catch (StoreUnavailableException lost) {
            invalidate();
            // The batch may have been too large for the network timeout.
            slabSizer.shrink();
            throw lost;
        } catch (FencedException stale) {
            fenced = true;
            listener.fenced(lease.resource());
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (ForgottenException forgotten) {
            listener.reloaded(lease.resource());
            invalidate();
            return NextStep.NOW;
        } catch (UnreadableException | OutOfMemoryError cause) {
            return shrinkBatch(cause);
        } catch (RuntimeException failure) {
            cursorReporter.stepFailed(failure);
            throw failure;
        } finally {
            cursorState.trimCache(logCache.cursors());
        }
    }

    /** Shrinks the batch, down to one record, so that only the unreadable record blocks the cursor. */
    private NextStep shrinkBatch(Throwable cause) {
        boolean lookedFurther = slabSelector.suspendLookahead(cursorState.position());
        invalidate();
        reload();
        if (lookedFurther) {
            return NextStep.NOW;
        }
        if (slabSizer.isSmallest()) {
            return pausePartition(Outcome.failed(cause));
        }
        slabSizer.shrink();
        cursorReporter.unreadable(cursorState.position(), slabSizer.records(), cause);
        return NextStep.NOW;
    }

    private void reload() {
        cacheInvalidation.apply();
        cursorState.invalidate();
        retryTracker.clear();
        slabSelector.reset();
        redeliveryScheduler.request();
    }

    /** Processes one page of a requeue or discard request. */
    private NextStep redeliverParked() throws Exception {
        ParkedRedelivery.Page page;
        boolean done = false;
        try {
            page = parkedRedelivery.next();
            done = !page.worked();
        } finally {
            if (!done) {
                redeliveryScheduler.request();
            }
        }
        return page.refusal()
                .map(refusal -> DeliveryResult.pausesPartition(refusal) ? pausePartition(refusal) : NextStep.NOW)
                .orElse(NextStep.NOW);
    }

    /** Runs the pipeline once: select, plan, deliver, checkpoint. */
    private NextStep processBatch() throws Exception {
        Selection selection = select();
        if (selection.records().isEmpty()) {
            pacer.recordBatch(false);
            return selection.dueIn().map(pacer::sleep).map(NextStep::after).orElse(NextStep.ON_SIGNAL);
        }
        if (pacer.tryLinger(selection.records().size(), slabSizer.records())) {
            return NextStep.after(settings.linger());
        }
        pacer.recordBatch(selection.lookahead() == Lookahead.NONE && selection.slab() >= slabSizer.records());

        Batch<T> batch = plan(selection);
        DeliveryAttempt<T> attempt = deliver(batch);
        Progress progress = checkpoint(batch, attempt);

        long nanos = platform.nanoTime() - batch.begun();
        slabSelector.took(selection, attempt, nanos);
        deliveryOrder.recordOverhead(nanos - attempt.deliveryNanos());
        return scheduleNext(batch, attempt, progress);
    }

    private Selection select() {
        retryTracker.dropSettled(cursorState.cursor().position(), cursorState.ahead());
        return slabSelector.select(cursorState, retryTracker);
    }

    private Batch<T> plan(Selection selection) {
        long begun = platform.nanoTime();
        SlabPlanner planner = new SlabPlanner(
                selection.records(),
                selection.slab(),
                filterRunner,
                cursorState,
                retryTracker,
                childRuntime.latestOnly(),
                platform,
                begun);
        SlabPlan plan = planner.plan();
        SlabCheckpointer<T> checkpointer = new SlabCheckpointer<>(
                plan, cursorState, childRuntime, this::onCheckpoint, parkedRedelivery.parkedUpTo(plan.first()));
        return new Batch<>(selection, planner, checkpointer, begun);
    }

    private DeliveryAttempt<T> deliver(Batch<T> batch) throws Exception {
        Iterator<List<Due>> chunks = batch.selection().lookahead() == Lookahead.TENANT
                ? deliveryOrder.timeSliced(batch.planner())
                : deliveryOrder.inBulk(batch.plan(), retryTracker.entities());
        DeliveryAttempt<T> attempt = new DeliveryAttempt<>(
                batch.plan(),
                chunks,
                delivery,
                batch.checkpointer(),
                retryTracker,
                () -> leaseGuard.holds(lease),
                platform);
        attempt.run();
        return attempt;
    }

    /** Parks poison entities, and stores whatever the delivery has not already committed. */
    private Progress checkpoint(Batch<T> batch, DeliveryAttempt<T> attempt) {
        SlabPlan plan = batch.plan();
        List<Poison> poison = parkPoison(batch, attempt);
        if (plan.needsCheckpoint(cursorState.cursor().position()) || !poison.isEmpty()) {
            Advance step = batch.checkpointer()
                    .checkpoint(poison.stream().map(Poison::blocked).toList());
            cursorState.writeOnly(step);
            batch.checkpointer().written(step);
            cursorReporter.parked(poison);
        }
        int before = cursorState.ahead().size();
        cursorState.ahead().putAll(plan.ahead());
        return new Progress(!poison.isEmpty(), cursorState.ahead().size() != before);
    }

    /** Reports the result of a batch, and decides whether to continue, wait for a retry or pause the partition. */
    private NextStep scheduleNext(Batch<T> batch, DeliveryAttempt<T> attempt, Progress progress) {
        boolean stalled = !attempt.hasSucceeded() && !progress.parked() && !progress.settledAhead();
        Outcome refusal = attempt.refusal();
        if (refusal != null && (attempt.pausesPartition() || (stalled && retryTracker.suspectsOutage()))) {
            return pausePartition(refusal);
        }
        report(refusal == null ? batch.planner().refusal() : refusal, progress.parked());
        return stalled && batch.plan().settledFromStart() == 0
                ? retryTracker.nextStep(batch.selection().dueIn(), platform.nanoTime())
                : NextStep.NOW;
    }

    /** Selects the entities to park, and marks them as parked in the plan. */
    private List<Poison> parkPoison(Batch<T> batch, DeliveryAttempt<T> deliveryAttempt) {
        SlabPlan plan = batch.plan();
        boolean alone =
                !deliveryAttempt.hasSucceeded() && slabSelector.isTooQuiet(plan, retryTracker, attachment.isCopy());
        boolean cramped = !deliveryAttempt.hasSucceeded() && slabSelector.isFull(batch.selection(), cursorState);
        List<Poison> poison = retryTracker.takePoison(plan, batch.begun(), platform.nanoTime(), alone, cramped);
        poison.forEach(one -> plan.park(one.record().entityNo()));
        return poison;
    }

    private void report(@Nullable Outcome refusal, boolean parked) {
        if (refusal != null && !parked) {
            cursorReporter.failed(
                    refusal,
                    cursorState.position(),
                    retryTracker.nextRetryIn(platform.nanoTime()).orElse(Duration.ZERO));
        } else if (retryTracker.isEmpty()) {
            cursorReporter.recovered();
        }
    }

    /** Pauses the whole partition, because nothing succeeds or the projection asked for a pause. */
    private NextStep pausePartition(Outcome refusal) {
        Duration length = pacer.pause(refusal, cursorReporter.failures() + 1);
        cursorReporter.failed(refusal, cursorState.position(), length);
        return NextStep.after(length);
    }

    private void onCheckpoint(Advance step, List<LogRecord> acknowledged) {
        childRuntime.onCheckpoint(step);
        cursorReporter.checkpointed(step, acknowledged);
    }

    /** A planned batch. {@code begun} is the monotonic time at which planning started. */
    private record Batch<T>(Selection selection, SlabPlanner planner, SlabCheckpointer<T> checkpointer, long begun) {

        SlabPlan plan() {
            return planner.plan();
        }
    }

    /** Whether a step parked an entity, and whether it settled more records ahead of the cursor. */
    private record Progress(boolean parked, boolean settledAhead) {}
}
