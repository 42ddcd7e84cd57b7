// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutException;
import dev.fanout.Outcome;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.PendingCacheInvalidation;
import dev.fanout.internal.runtime.DeferredEventException;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.upcast.UnknownRevisionException;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.UnreadableException;
import java.time.Duration;

/**
 * Delivers one partition to one child. It holds a bounded {@link Window} of events, from which the {@link Dispatcher} hands
 * one entity after another to the handler's threads. Each step:
 *
 * <ol>
 *   <li>admits parked events that are requeued ({@link ParkedRedelivery}), and due retries and new events ({@link
 *       WindowReader});
 *   <li>runs a call, or starts threads that run calls beside the following steps ({@link CallRunner});
 *   <li>deals with the calls that have failed ({@link CursorFailures});
 *   <li>checkpoints the gates and the cursor, fenced by the lease ({@link CursorCheckpointer}). A transactional projection
 *       commits its checkpoint during the call, together with its own writes. With a transaction per event, it commits
 *       only its gate.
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
 * @param <T> the transaction handle of the store
 */
public final class CursorWorker<T> implements Worker, LogCache.CacheReader {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    private final Lease lease;
    private final CursorContext context;
    private final WorkerHandle handle;
    private final PartitionDelivery<T> delivery;
    private final PartitionReader partitionReader;
    private final PendingCacheInvalidation pendingInvalidation;
    private final CursorPacer pacer;
    private final CursorCheckpointer<T> checkpointer;
    private final WindowReader reader;
    private final ParkedRedelivery redelivery;
    private final CursorThrottle throttle;
    private final CallRunner<T> runner;
    private final CursorFailures failures;

    private long seenErasures;
    private boolean fenced;

    /** The end of the log at some time after the takeover, which no dead owner can have passed. */
    private long suspectsEnd = Long.MAX_VALUE;

    private volatile boolean draining;

    public CursorWorker(
            Lease lease,
            Attachment attachment,
            StreamPartition partition,
            CursorStoreAccess<T> store,
            ChildRuntime<T> childRuntime,
            CursorContext context,
            WorkerHandle handle) {
        this.lease = lease;
        this.context = context;
        this.handle = handle;
        this.delivery = new PartitionDelivery<>(lease, attachment, partition.partition(), store, childRuntime, context);
        this.partitionReader = new PartitionReader(partition, attachment, store, context.logCache());
        this.pendingInvalidation = new PendingCacheInvalidation(context.logCache());
        this.pacer = new CursorPacer(context.platform(), delivery.backoff);
        CheckpointScheduler scheduler = new CheckpointScheduler(attachment.child(), context, handle::signal);
        this.checkpointer = new CursorCheckpointer<>(
                delivery, scheduler, context.logCache(), partitionReader, pendingInvalidation::request);
        this.reader = new WindowReader(delivery, partitionReader, checkpointer, pacer);
        this.redelivery = new ParkedRedelivery(delivery);
        this.throttle = new CursorThrottle(context.rateLimiter(), delivery);
        PoolLimiter.Caller pool = context.handlerTimes().poolLimiter().caller(attachment.child(), handle::signal);
        this.runner =
                new CallRunner<>(delivery, reader, checkpointer, scheduler, throttle, pool, handle, this::isCurrent);
        this.failures = new CursorFailures(delivery, reader, redelivery, checkpointer, pacer);
        this.seenErasures = context.erasures().get();
    }

    private boolean isCurrent() {
        return !draining && !pendingInvalidation.isRequested();
    }

    @Override
    public String name() {
        return lease.resource();
    }

    public String child() {
        return delivery.attachment.child();
    }

    public Attachment attachment() {
        return delivery.attachment;
    }

    @Override
    public StreamPartition partition() {
        return partitionReader.partition();
    }

    @Override
    public long position() {
        return delivery.cursorState.position();
    }

    @Override
    public void onLogAdvanced() {
        // Records published now cannot be due before the one that the worker is sleeping for.
        if (!pacer.isSleeping()) {
            handle.signal();
        }
    }

    /** Signals that a requeue or a discard was requested. */
    public void parkedRequestArrived() {
        delivery.discarded.request();
        redelivery.request();
        handle.signal();
    }

    /** Records that the node stops without waiting for the running call, which is then no crash. Thread-safe. */
    public void abandonCall() {
        delivery.crashGuard.abandonCall();
    }

    /** Sets the index of the sealed partition set that the child reads, or -1 if it reads the current set. */
    public void setSealedSet(int set) {
        delivery.sealedSet = set;
    }

    /** Signals that {@link CursorContext#erasures()} has risen. */
    public void onErasure() {
        handle.signal();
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
        long erasures = context.erasures().get();
        if (erasures != seenErasures) {
            reader.unload();
            failures.dropErased();
            seenErasures = erasures;
        }
        if (!context.leaseGuard().mayCall(lease)) {
            return NextStep.idleFor(context.settings().reconcileInterval());
        }
        pacer.wake();
        try {
            return deliver();
        } catch (StoreUnavailableException lost) {
            invalidate();
            // The page may have been too large for the network timeout.
            reader.shrink();
            throw lost;
        } catch (FencedException takenOver) {
            fenced = true;
            context.listener().fenced(lease.resource());
            context.leaseGuard().lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (ForgottenException stateMismatch) {
            context.listener().reloaded(lease.resource());
            invalidate();
            return NextStep.NOW;
        } catch (UnknownRevisionException unknown) {
            return failures.pause(unknown.outcome(), null);
        } catch (DeferredEventException awaited) {
            return NextStep.after(pacer.pause(awaited.outcome(), 1));
        } catch (RuntimeException failure) {
            delivery.reporter.stepFailed(failure);
            throw failure;
        } finally {
            delivery.cursorState.trimCache(context.logCache().cursors());
        }
    }

    private NextStep deliver() throws Exception {
        boolean wasDrained = reader.isDrained();
        if (pendingInvalidation.isRequested() && !reload()) {
            return NextStep.idleFor(context.settings().reconcileInterval());
        }
        delivery.crashGuard.load();
        settle();
        if (!pendingInvalidation.isRequested()) {
            delivery.discarded.answer(failures, redelivery);
        }
        Duration pause = pacer.remainingPause();
        if (!pause.isZero()) {
            checkpointer.flush();
            return NextStep.idleFor(pause);
        }
        if (partitionReader.source().needsVerification() && !delivery.cursorState.reloadAndCompare()) {
            checkpointer.abandon();
            invalidate();
        }
        if (pendingInvalidation.isRequested()) {
            return NextStep.NOW;
        }
        NextStep next = fill(wasDrained).orSooner(runner.run());
        boolean failed = settle();
        if (delivery.crashGuard.hasSuspects() && isCurrent() && !delivery.window.isUrgent()) {
            delivery.crashGuard.review(hasCaughtUp());
        }
        long now = context.platform().nanoTime();
        return next.orSooner(checkpointer.nextStep())
                .orSooner(delivery.batchDelivery.runBackgroundWork())
                .orSooner(delivery.retryTracker
                        .nextRetryIn(now)
                        .map(NextStep::after)
                        .orElse(NextStep.ON_SIGNAL))
                .orSooner(failed || !isCurrent() || redelivery.hasWork() ? NextStep.NOW : NextStep.ON_SIGNAL);
    }

    private boolean hasCaughtUp() {
        try {
            if (suspectsEnd == Long.MAX_VALUE
                    && partitionReader.source().canLookAhead()
                    && delivery.store
                            .log()
                            .read(
                                    partition(),
                                    reader.front(),
                                    1,
                                    1,
                                    attachment().delay())
                            .records()
                            .isEmpty()) {
                suspectsEnd = reader.front();
            }
        } catch (UnreadableException | OutOfMemoryError reportedByReader) {
            return false;
        }
        return position() >= suspectsEnd && redelivery.isIdle();
    }

    /** Handles failed calls and checkpoints the others. Returns whether any had failed. */
    private boolean settle() {
        boolean failed = failures.handleCalls();
        CursorCheckpointer.Timing timing = runner.timing();
        checkpointer.store(failed && !delivery.window.isUrgent() ? CursorCheckpointer.Timing.NOW : timing);
        delivery.crashGuard.flush();
        return failed;
    }

    /** Shrinks the pages after a failed read, down to one record, so that only the unreadable record blocks the cursor. */
    private NextStep fill(boolean wasDrained) {
        try {
            if (delivery.threads == 1 && delivery.window.isUrgent()) {
                // The stored gates are out of date until the next checkpoint.
                return NextStep.NOW;
            }
            if (redelivery.hasWork()) {
                redelivery.load();
                if (delivery.window.isUrgent()) {
                    checkpointer.flush();
                }
            }
            return reader.fill(wasDrained);
        } catch (UnreadableException | OutOfMemoryError cause) {
            int records = reader.shrink();
            if (records > 0) {
                delivery.reporter.unreadable(delivery.cursorState.position(), records, cause);
                return NextStep.NOW;
            }
            return delivery.window.unsettled() > 0 ? NextStep.ON_SIGNAL : failures.pause(Outcome.failed(cause), null);
        }
    }

    /** Drops the cached state, once the running calls have ended. Returns whether it did. */
    private boolean reload() {
        failures.handleCalls();
        if (delivery.dispatcher.running() > 0) {
            return false;
        }
        checkpointer.flush();
        checkpointer.discard();
        pendingInvalidation.apply();
        delivery.cursorState.invalidate();
        delivery.retryTracker.clear();
        delivery.tombstoneRouter.reset();
        delivery.window.clear();
        partitionReader.forgetBefore(Long.MAX_VALUE);
        reader.unload();
        redelivery.reset();
        return true;
    }

    /** Starts no further call, and {@linkplain #finish finishes}. Returns whether the running ones had ended. */
    public boolean drain() {
        draining = true;
        finish();
        boolean ended = delivery.dispatcher.running() == 0;
        if (ended) {
            finish();
        }
        return ended;
    }

    /** Checkpoints the calls that have ended, so that the next owner repeats nothing. */
    @Override
    public void finish() {
        try {
            throttle.close();
            failures.handleCalls();
            try {
                checkpointer.flush();
            } finally {
                delivery.crashGuard.flush();
            }
        } catch (FanoutException failure) {
            // The events are delivered again, as after any checkpoint that fails.
            LOG.debug("resource={} could not write its last checkpoint", lease.resource(), failure);
        }
    }
}
