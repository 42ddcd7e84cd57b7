// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutException;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cursor.BatchSelector.Lookahead;
import dev.fanout.internal.cursor.BatchSelector.Selection;
import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.delivery.BatchPlan;
import dev.fanout.internal.delivery.BatchPlan.Due;
import dev.fanout.internal.delivery.BatchPlanner;
import dev.fanout.internal.delivery.BatchSizer;
import dev.fanout.internal.delivery.ChildFilterRunner;
import dev.fanout.internal.delivery.ChildTombstoneRouter;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.ExternalDelivery;
import dev.fanout.internal.delivery.PendingCheckpoint;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.RetryTracker.Poison;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.PendingCacheInvalidation;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.internal.lookahead.DeliveryOrder;
import dev.fanout.internal.lookahead.TenantLookahead;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.DeferredEventException;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.upcast.UnknownRevisionException;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Log;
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
 *   <li><b>Select</b> a batch at the cursor ({@link BatchSelector}).
 *   <li><b>Plan</b> it, dropping the records that the filter or the gate rejects ({@link BatchPlanner}).
 *   <li><b>Deliver</b> the rest in {@link DeliveryOrder}, and wait for every acknowledgement ({@link DeliveryAttempt}).
 *   <li><b>Checkpoint</b> the gates and the cursor, fenced by the lease ({@link BatchCheckpointBuilder}). A transactional projection
 *       commits its checkpoint during delivery, together with its own writes.
 * </ol>
 *
 * <p>Delivery precedes the checkpoint, so a crash between them repeats events and never loses any. After a failure the
 * next step starts at the stored cursor; events acknowledged earlier are behind the cursor or their gate. The cursor
 * advances over all examined records, delivered or not.
 *
 * <p>Under sustained traffic, the checkpoints of an external projection are merged and written by time ({@link
 * CheckpointScheduler}). The worker writes a pending checkpoint early after a failure, before a redelivery or a reload,
 * and before its lease is released.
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
public final class CursorWorker<T> implements Worker, LogCache.CacheReader {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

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
    private final ChildFilterRunner childFilterRunner;
    private final ChildTombstoneRouter tombstoneRouter;
    private final ErasureTracker erasureTracker;
    private final BatchDelivery<T> batchDelivery;
    private final CursorState<T> cursorState;
    private final PartitionReader partitionReader;
    private final BatchSelector batchSelector;
    private final DeliveryOrder deliveryOrder;
    private final ParkedRedelivery<T> parkedRedelivery;
    private final RetryTracker retryTracker;
    private final BatchSizer batchSizer;
    private final Settings settings;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;
    private final CursorReporter cursorReporter;
    private final Platform platform;
    private final CursorPacer pacer;
    private final CursorThrottle throttle;
    private final Runnable signal;
    private final LogCache logCache;
    private final PendingCacheInvalidation pendingInvalidation;
    private final RedeliveryTimeSlicer redeliveryTimeSlicer;
    private final CheckpointScheduler checkpointScheduler;
    private final Log log;

    private boolean fenced;

    /** Creates the worker. Running {@code signal} requests a step. */
    public CursorWorker(
            Lease lease,
            Attachment attachment,
            StreamPartition partition,
            CursorStoreAccess<T> cursorStoreAccess,
            ChildRuntime<T> childRuntime,
            CursorContext cursorContext,
            Runnable signal) {
        this.lease = lease;
        this.attachment = attachment;
        this.partition = partition;
        this.childRuntime = childRuntime;
        this.logCache = cursorContext.logCache();
        this.pendingInvalidation = new PendingCacheInvalidation(logCache);
        this.settings = cursorContext.settings();
        this.listener = cursorContext.listener();
        this.leaseGuard = cursorContext.leaseGuard();
        this.platform = cursorContext.platform();
        this.signal = signal;
        this.cursorReporter = new CursorReporter(attachment, partition.partition(), cursorContext);
        ProjectionInvoker projectionInvoker =
                new ProjectionInvoker(platform, settings.handlerTimeout(), cursorReporter, childRuntime.incarnation());
        this.cursorState = new CursorState<>(
                lease, attachment, partition.partition(), cursorStoreAccess.cursors(), settings.slabRecords());
        this.batchDelivery = childRuntime.batchDelivery(
                attachment.child(),
                cursorStoreAccess,
                projectionInvoker,
                cursorState,
                () -> leaseGuard.holds(lease),
                platform);
        this.tombstoneRouter = new ChildTombstoneRouter(
                lease,
                attachment,
                childRuntime.spec(),
                cursorStoreAccess,
                cursorState,
                childRuntime.upcasters(),
                platform);
        this.childFilterRunner = new ChildFilterRunner(
                childRuntime.childFilter(),
                childRuntime.pathFilter(),
                projectionInvoker,
                cursorStoreAccess.source() == RecordSourceKind.HISTORY,
                childRuntime.upcasters(),
                childRuntime.forwardingTarget() != null,
                tombstoneRouter,
                childRuntime.rejectionGuard());
        MemoryBudget memoryBudget = cursorContext.memoryBudget();
        this.batchSizer = new BatchSizer(memoryBudget, FIRST_BATCH);
        this.throttle = new CursorThrottle(
                cursorContext.rateLimiter(),
                attachment,
                cursorStoreAccess.source(),
                childRuntime.spec(),
                projectionInvoker,
                batchSizer);
        this.parkedRedelivery = new ParkedRedelivery<>(
                attachment,
                partition.partition(),
                cursorStoreAccess.parked(),
                childRuntime,
                childFilterRunner,
                batchDelivery,
                new BatchSizer(memoryBudget, FIRST_PAGE),
                throttle,
                platform,
                cursorState,
                this::onCheckpoint);
        this.redeliveryTimeSlicer = new RedeliveryTimeSlicer(platform);
        Backoff backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.pacer = new CursorPacer(platform, backoff);
        this.retryTracker = new RetryTracker(childRuntime.childHealth(), settings, backoff);
        this.erasureTracker = new ErasureTracker(
                cursorContext.erasures()::get, cursorStoreAccess.erasureEvidence(), retryTracker, pacer);
        this.checkpointScheduler = new CheckpointScheduler(attachment.child(), batchSizer, cursorContext, signal);
        this.log = cursorStoreAccess.log();
        this.partitionReader = new PartitionReader(partition, attachment, cursorStoreAccess, logCache);
        TenantLookahead tenantLookahead = new TenantLookahead(partitionReader, settings, memoryBudget, platform);
        this.deliveryOrder = new DeliveryOrder(tenantLookahead, platform);
        this.batchSelector = new BatchSelector(
                partitionReader,
                tenantLookahead,
                settings,
                memoryBudget,
                batchSizer,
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
    public void onLogAdvanced() {
        // Records published now cannot be due before the one that the worker is sleeping for.
        if (!pacer.isSleeping()) {
            signal.run();
        }
    }

    /** Signals that a requeue or discard of parked events was requested. */
    public void parkedRequestArrived() {
        redeliveryTimeSlicer.request();
        signal.run();
    }

    /** Signals that {@link CursorContext#erasures()} has risen. */
    public void onErasure() {
        signal.run();
    }

    /** Invalidates the cached state, which may be ahead of the store. The next step reloads it. */
    public void invalidate() {
        pendingInvalidation.request();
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
        if (erasureTracker.update()) {
            batchSelector.dropRecords();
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
            if (checkpointScheduler.isDue()) {
                writePending();
            }
            if (partitionReader.source().needsVerification()) {
                writePending();
                if (!cursorState.reloadAndCompare()) {
                    invalidate();
                }
            }
            if (pendingInvalidation.isRequested()) {
                writePending();
                reload();
            }
            if (throttle.mustWait()) {
                return throttle.nextStep().orSooner(checkpointScheduler.nextStep());
            }
            if (redeliveryTimeSlicer.tryClaimStep()) {
                return redeliverParked();
            }
            return processBatch()
                    .orSooner(throttle.nextStep())
                    .orSooner(checkpointScheduler.nextStep())
                    .orSooner(batchDelivery.runBackgroundWork())
                    .orSooner(redeliveryTimeSlicer.isRequested() ? NextStep.NOW : NextStep.ON_SIGNAL);
        } catch (StoreUnavailableException lost) {
            invalidate();
            // The batch may have been too large for the network timeout.
            batchSizer.shrink();
            throw lost;
        } catch (FencedException stale) {
            fenced = true;
            listener.fenced(lease.resource());
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (ForgottenException stateMismatch) {
            listener.reloaded(lease.resource());
            invalidate();
            return NextStep.NOW;
        } catch (UnknownRevisionException unknown) {
            return pausePartition(unknown.outcome());
        } catch (DeferredEventException awaited) {
            return NextStep.after(pacer.pause(awaited.outcome(), 1));
        } catch (UnreadableException | OutOfMemoryError cause) {
            return shrinkBatch(cause);
        } catch (RuntimeException failure) {
            cursorReporter.stepFailed(failure);
            throw failure;
        } finally {
            cursorState.trimCache(logCache.cursors());
        }
    }

    /** Writes the pending checkpoint, so that the next owner repeats nothing. */
    @Override
    public void finish() {
        throttle.close();
        try {
            writePending();
        } catch (FanoutException failure) {
            // The events are delivered again, as after any checkpoint that fails.
            LOG.debug("resource={} could not write its last checkpoint", lease.resource(), failure);
        }
    }

    /** Shrinks the batch, down to one record, so that only the unreadable record blocks the cursor. */
    private NextStep shrinkBatch(Throwable cause) {
        if (cursorState.hasPending()) {
            // The next step writes the checkpoint before it reads again.
            invalidate();
            return NextStep.NOW;
        }
        boolean usedLookahead = batchSelector.suspendLookahead(cursorState.position());
        invalidate();
        reload();
        if (usedLookahead) {
            return NextStep.NOW;
        }
        if (batchSizer.isSmallest()) {
            return pausePartition(Outcome.failed(cause));
        }
        batchSizer.shrink();
        cursorReporter.unreadable(cursorState.position(), batchSizer.records(), cause);
        return NextStep.NOW;
    }

    private void reload() {
        pendingInvalidation.apply();
        cursorState.invalidate();
        retryTracker.clear();
        tombstoneRouter.reset();
        batchSelector.reset();
        checkpointScheduler.reset();
        redeliveryTimeSlicer.request();
    }

    /** Processes one page of a requeue or discard request. */
    private NextStep redeliverParked() throws Exception {
        ParkedRedelivery.PageResult pageResult;
        boolean done = false;
        try {
            writePending();
            pageResult = parkedRedelivery.next();
            done = !pageResult.worked();
        } finally {
            if (!done) {
                redeliveryTimeSlicer.request();
            }
        }
        return pageResult
                .failedOutcome()
                .map(failedOutcome ->
                        DeliveryResult.pausesPartition(failedOutcome) ? pausePartition(failedOutcome) : NextStep.NOW)
                .orElse(NextStep.NOW);
    }

    /** Runs the pipeline once: select, plan, deliver, checkpoint. */
    private NextStep processBatch() throws Exception {
        Selection selection = select();
        if (selection.records().isEmpty()) {
            pacer.recordBatch(false);
            return selection.dueIn().map(pacer::sleep).map(NextStep::after).orElse(NextStep.ON_SIGNAL);
        }
        if (pacer.tryLinger(selection.records().size(), batchSizer.records())) {
            return NextStep.after(settings.linger());
        }
        pacer.recordBatch(selection.lookahead() == Lookahead.NONE && selection.slab() >= batchSizer.records());

        PlannedBatch<T> plannedBatch = plan(selection);
        int due = plannedBatch.plan().due().size();
        if (due > 0 && throttle.acquire(due) == 0) {
            return throttle.nextStep();
        }
        DeliveryAttempt<T> attempt = deliver(plannedBatch);
        StepProgress stepProgress = checkpoint(plannedBatch, attempt);

        long nanos = platform.nanoTime() - plannedBatch.begun();
        batchSelector.recordDuration(selection, attempt, nanos);
        deliveryOrder.recordOverhead(nanos - attempt.deliveryNanos());
        return scheduleNext(plannedBatch, attempt, stepProgress);
    }

    private Selection select() {
        retryTracker.dropSettled(cursorState.cursor().position(), cursorState.ahead());
        return batchSelector.select(cursorState, retryTracker);
    }

    private PlannedBatch<T> plan(Selection selection) {
        long begun = platform.nanoTime();
        BatchPlanner planner = new BatchPlanner(
                selection.records(),
                selection.slab(),
                childFilterRunner,
                cursorState,
                retryTracker,
                childRuntime.latestOnly(),
                platform,
                begun);
        BatchPlan plan = planner.plan();
        BatchCheckpointBuilder<T> checkpointBuilder = new BatchCheckpointBuilder<>(
                plan, cursorState, childRuntime, this::onCheckpoint, parkedRedelivery.parkedUpTo(plan.first()));
        return new PlannedBatch<>(selection, planner, checkpointBuilder, begun);
    }

    private DeliveryAttempt<T> deliver(PlannedBatch<T> plannedBatch) throws Exception {
        Iterator<List<Due>> chunks = plannedBatch.selection().lookahead() == Lookahead.TENANT
                ? deliveryOrder.timeSliced(plannedBatch.planner())
                : deliveryOrder.inBulk(plannedBatch.plan(), retryTracker.entities());
        DeliveryAttempt<T> attempt = new DeliveryAttempt<>(
                plannedBatch.plan(),
                chunks,
                batchDelivery,
                plannedBatch.checkpointBuilder(),
                retryTracker,
                () -> leaseGuard.holds(lease),
                throttle,
                platform);
        attempt.run();
        return attempt;
    }

    /** Parks poison entities, and stores whatever the delivery has not already committed. */
    private StepProgress checkpoint(PlannedBatch<T> plannedBatch, DeliveryAttempt<T> attempt) {
        BatchPlan plan = plannedBatch.plan();
        List<Poison> poison = parkPoison(plannedBatch, attempt);
        boolean deferrable = poison.isEmpty() && isDeferrable(plan, attempt);
        if (!deferrable) {
            checkpointScheduler.reset();
        }
        if (plan.needsCheckpoint(cursorState.cursor().position()) || !poison.isEmpty()) {
            Advance checkpoint = plannedBatch
                    .checkpointBuilder()
                    .checkpoint(poison.stream().map(Poison::blocked).toList());
            boolean defer = deferrable && checkpointScheduler.recordBatch() && isRoutine(checkpoint);
            if (defer || cursorState.hasPending()) {
                PendingCheckpoint pending = cursorState.defer(checkpoint, plan.acknowledged());
                plan.markCheckpointed();
                if (!defer || !checkpointScheduler.tryDefer(pending)) {
                    writePending();
                }
            } else {
                cursorState.writeWithoutCaching(checkpoint);
                plannedBatch.checkpointBuilder().written(checkpoint);
            }
            cursorReporter.parked(poison);
        } else if (!deferrable) {
            writePending();
        }
        int before = cursorState.ahead().size();
        cursorState.ahead().putAll(plan.ahead());
        return new StepProgress(!poison.isEmpty(), cursorState.ahead().size() != before);
    }

    /** Returns whether an external projection at the live log has settled a batch in order and without a failure. */
    private boolean isDeferrable(BatchPlan plan, DeliveryAttempt<T> attempt) {
        return batchDelivery instanceof ExternalDelivery
                && !partitionReader.source().needsVerification()
                && attempt.failure() == null
                && retryTracker.isEmpty()
                && cursorState.ahead().isEmpty()
                && plan.ahead().isEmpty();
    }

    /** Returns whether a checkpoint neither parks nor loses a record. */
    private static boolean isRoutine(Advance checkpoint) {
        return checkpoint.parking().isEmpty()
                && checkpoint.to().counts().lost() == checkpoint.from().counts().lost();
    }

    /** Writes the pending checkpoint, if there is one. If that fails, the next step resumes at the stored cursor. */
    private void writePending() {
        PendingCheckpoint pending = cursorState.takePending();
        if (pending == null) {
            return;
        }
        checkpointScheduler.clear();
        Advance checkpoint;
        try {
            checkpoint = pending.build(log, partition);
            cursorState.writeWithoutCaching(checkpoint);
        } catch (RuntimeException | Error failure) {
            // MUST reload: the cached cursor and gates include the checkpoint.
            invalidate();
            throw failure;
        }
        onCheckpoint(checkpoint, pending.acknowledged());
    }

    /** Reports the result of a batch, and decides whether to continue, wait for a retry or pause the partition. */
    private NextStep scheduleNext(PlannedBatch<T> plannedBatch, DeliveryAttempt<T> attempt, StepProgress stepProgress) {
        boolean stalled = !attempt.hasSucceeded() && !stepProgress.parked() && !stepProgress.settledAhead();
        Outcome failedOutcome = attempt.failure();
        LogRecord failedRecord = attempt.failedRecord();
        if (failedOutcome instanceof Outcome.Unknown && failedRecord != null && tombstoneRouter.decline(failedRecord)) {
            cursorReporter.declined(failedRecord);
            return NextStep.NOW;
        }
        if (failedOutcome != null && (attempt.pausesPartition() || (stalled && retryTracker.suspectsOutage()))) {
            return pausePartition(failedOutcome, failedRecord);
        }
        BatchPlanner planner = plannedBatch.planner();
        report(
                failedOutcome == null ? planner.lastFailure() : failedOutcome,
                failedOutcome == null ? planner.lastFailed() : failedRecord,
                stepProgress.parked());
        return stalled && plannedBatch.plan().settledFromStart() == 0
                ? retryTracker.nextStep(plannedBatch.selection().dueIn(), platform.nanoTime())
                : NextStep.NOW;
    }

    /** Selects the entities to park, and marks them as parked in the plan. */
    private List<Poison> parkPoison(PlannedBatch<T> plannedBatch, DeliveryAttempt<T> deliveryAttempt) {
        BatchPlan plan = plannedBatch.plan();
        boolean noOtherTraffic = !deliveryAttempt.hasSucceeded()
                && batchSelector.hasTooLittleTraffic(plan, retryTracker, attachment.isCopy());
        boolean lookaheadFull =
                !deliveryAttempt.hasSucceeded() && batchSelector.isFull(plannedBatch.selection(), cursorState);
        List<Poison> poison =
                retryTracker.takePoison(plan, plannedBatch.begun(), platform.nanoTime(), noOtherTraffic, lookaheadFull);
        poison.forEach(one -> plan.park(one.record().entityNo()));
        return poison;
    }

    private void report(@Nullable Outcome failedOutcome, @Nullable LogRecord record, boolean parked) {
        if (failedOutcome != null && !parked) {
            cursorReporter.failed(
                    failedOutcome,
                    record,
                    cursorState.position(),
                    retryTracker.nextRetryIn(platform.nanoTime()).orElse(Duration.ZERO));
        } else if (retryTracker.isEmpty()) {
            cursorReporter.recovered();
        }
    }

    /** Pauses the whole partition, because nothing succeeds or the projection asked for a pause. */
    private NextStep pausePartition(Outcome failedOutcome) {
        return pausePartition(failedOutcome, null);
    }

    private NextStep pausePartition(Outcome failedOutcome, @Nullable LogRecord failedRecord) {
        erasureTracker.pausedBy(failedRecord);
        Duration length = pacer.pause(failedOutcome, cursorReporter.failuresSinceProgress() + 1);
        cursorReporter.failed(failedOutcome, failedRecord, cursorState.position(), length);
        return NextStep.after(length);
    }

    private void onCheckpoint(Advance checkpoint, List<LogRecord> acknowledged) {
        childRuntime.onCheckpoint(checkpoint);
        cursorReporter.checkpointed(checkpoint, acknowledged);
    }

    /** A planned batch. {@code begun} is the monotonic time at which planning started. */
    private record PlannedBatch<T>(
            Selection selection, BatchPlanner planner, BatchCheckpointBuilder<T> checkpointBuilder, long begun) {

        BatchPlan plan() {
            return planner.plan();
        }
    }

    /** Whether a step parked an entity, and whether it settled more records ahead of the cursor. */
    private record StepProgress(boolean parked, boolean settledAhead) {}
}
