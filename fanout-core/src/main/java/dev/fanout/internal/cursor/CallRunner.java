// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Outcome;
import dev.fanout.internal.cursor.CursorCheckpointer.Timing;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.MdcScope;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.topology.LazyGenerationProjection;
import dev.fanout.spi.internal.BatchMethod;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of a partition's {@link Dispatcher}. Without {@code concurrency}, each step of the worker runs one call
 * on its own thread. Otherwise the steps only start handler threads, which take one call after another while the worker
 * reads and checkpoints. A thread ends when nothing is ready, or when a second of its work is not yet stored.
 *
 * @param <T> the transaction handle of the store
 */
final class CallRunner<T> {

    /** Keeps a checkpoint that is almost due from cutting a fast batch short. */
    private static final long MIN_SLICE = TimeSlice.LENGTH / 5;

    /** How long one step starts transactions of single events. In a rebuild, each step costs two queries. */
    private static final long STEP_NANOS = TimeSlice.LENGTH / 50;

    /** Storing a smaller batch takes too little time to be worth another thread. */
    private static final int BACKLOG_RECORDS = 512;

    private final PartitionDelivery<T> delivery;
    private final Window window;
    private final Dispatcher dispatcher;
    private final WindowReader reader;
    private final CursorCheckpointer<T> checkpointer;
    private final CheckpointScheduler scheduler;
    private final CursorThrottle throttle;
    private final PoolLimiter.Caller pool;
    private final WorkerHandle handle;
    private final BooleanSupplier isCurrent;
    private final AtomicInteger activeThreads = new AtomicInteger();
    private final AtomicBoolean checkpointWanted = new AtomicBoolean();
    /** A failure of the store on a handler thread, which the next step throws. */
    private final AtomicReference<@Nullable Exception> storeFailure = new AtomicReference<>();

    private volatile @Nullable Boolean takesBatches;
    private int backlogEvents;

    /**
     * Creates the runner of one partition.
     *
     * @param isCurrent false while the window may be out of date, so that no call may start
     */
    CallRunner(
            PartitionDelivery<T> delivery,
            WindowReader reader,
            CursorCheckpointer<T> checkpointer,
            CheckpointScheduler scheduler,
            CursorThrottle throttle,
            PoolLimiter.Caller pool,
            WorkerHandle handle,
            BooleanSupplier isCurrent) {
        this.delivery = delivery;
        this.window = delivery.window;
        this.dispatcher = delivery.dispatcher;
        this.reader = reader;
        this.checkpointer = checkpointer;
        this.scheduler = scheduler;
        this.throttle = throttle;
        this.pool = pool;
        this.handle = handle;
        this.isCurrent = isCurrent;
    }

    /** Runs a call or starts threads, if an entity is ready. Returns when to do that again. */
    NextStep run() throws Exception {
        Exception failure = storeFailure.getAndSet(null);
        if (failure != null) {
            throw failure;
        }
        throttle.releaseUnused();
        long wait = Math.max(dispatcher.nextCallIn(), delivery.crashGuard.nextCallIn());
        int entities = window.callable();
        int wanted = delivery.childRuntime.latestOnly() ? entities : window.unsettled();
        int permits = throttle.acquire(wait > 0 ? 0 : wanted);
        dispatcher.permit(permits);
        dispatcher.setPoolLimited(pool.isLimited());
        if (wait > 0 || permits == 0) {
            return wait > 0 ? new NextStep(wait, true) : throttle.nextStep();
        }
        if (pool.isWaiting()) {
            return new NextStep(throttle.nextStep().nanos(), true);
        }
        if (takesBatches == null) {
            takesBatches = askTakesBatches();
        }
        if (delivery.threads == 1) {
            return callHere();
        }
        startThreads(Math.min(delivery.threads - activeThreads.get(), Math.min(entities, permits)));
        return throttle.nextStep();
    }

    /** Asking may create a bean or open a generation, so it waits for the first due event and has a timeout. */
    private @Nullable Boolean askTakesBatches() {
        ChildSpec<T> spec = delivery.childRuntime.spec();
        Object projection = LazyGenerationProjection.projectionOf(spec);
        if (projection == null || !delivery.slice.mayStart()) {
            return null;
        }
        try (CallWatchdog watchdog = delivery.invoker.callWatchdog()) {
            watchdog.begin();
            try {
                return BatchMethod.takesBatches(projection, spec.transactional() != null);
            } catch (Throwable unopened) {
                return null; // The batch method tries again, and reports the failure.
            } finally {
                watchdog.endUntimed();
            }
        }
    }

    private @Nullable Call take(boolean isShared) {
        if (!isCurrent.getAsBoolean()
                || storeFailure.get() != null
                || delivery.crashGuard.nextCallIn() > 0
                || !delivery.slice.mayStart()
                || pool.isWaiting()) {
            return null;
        }
        return dispatcher.take(Boolean.FALSE.equals(takesBatches), isShared);
    }

    private NextStep callHere() throws Exception {
        long passed = delivery.invoker.eventsPassed();
        long begun = delivery.platform.nanoTime();
        DeliveryResult result = DeliveryResult.NOT_CALLED;
        try {
            do {
                result = callOnce();
            } while (delivery.commitsGates
                    && result.acknowledged() > 0
                    && delivery.platform.nanoTime() - begun < STEP_NANOS);
        } finally {
            // A child stream has no projection.
            boolean forwards = delivery.childRuntime.forwardingTarget() != null;
            throttle.release(forwards ? result.acknowledged() : (int) (delivery.invoker.eventsPassed() - passed));
        }
        backlogEvents = result.failure() == null ? result.acknowledged() : 0;
        checkpointWanted.set(
                delivery.platform.nanoTime() - begun >= scheduler.interval().toNanos());
        return NextStep.NOW;
    }

    private DeliveryResult callOnce() throws Exception {
        Call call = take(reader.isShared());
        DeliveryResult result = DeliveryResult.NOT_CALLED;
        if (call != null) {
            try {
                long due = scheduler.nextStep().nanos();
                result = deliver(call, Math.min(TimeSlice.LENGTH, Math.max(MIN_SLICE, due)));
            } finally {
                complete(call, result);
            }
        }
        return result;
    }

    private void startThreads(int count) {
        if (count > 0) {
            activeThreads.addAndGet(count);
            List<Runnable> threads = Collections.nCopies(count, this::callUntilIdle);
            try {
                handle.execute(() -> delivery.platform.executeAll(threads, count));
            } catch (RuntimeException | Error notStarted) {
                activeThreads.addAndGet(-count);
                throw notStarted;
            }
        }
    }

    private void callUntilIdle() {
        long unsavedSince = 0;
        long savedAt = 0;
        try {
            for (Call call = take(false); call != null; call = take(false)) {
                boolean succeeded = complete(call, deliverOrFail(call));
                if (window.isSaved(savedAt)) {
                    unsavedSince = call.begun();
                    savedAt = window.settledCount();
                }
                if (!window.isSaved(savedAt) && delivery.platform.nanoTime() - unsavedSince >= TimeSlice.LENGTH) {
                    checkpointWanted.set(true);
                    return;
                }
                if (!succeeded || call.isRetry() || !scheduler.isDeferring() || reader.wantsMore()) {
                    handle.signal();
                }
            }
        } finally {
            activeThreads.decrementAndGet();
            handle.signal();
        }
    }

    /** Returns whether the call has not failed. */
    private boolean complete(Call call, DeliveryResult result) {
        dispatcher
                .complete(call, result)
                .ifPresent(retries -> delivery.retryScheduler.recovered(delivery.attachment, retries));
        return result.failure() == null;
    }

    private DeliveryResult deliverOrFail(Call call) {
        try {
            return deliver(call, TimeSlice.LENGTH);
        } catch (Exception failure) {
            storeFailure.compareAndSet(null, failure);
            return DeliveryResult.NOT_CALLED;
        } catch (Error unexpected) {
            return DeliveryResult.failed(unexpected);
        }
    }

    private DeliveryResult deliver(Call call, long nanos) throws Exception {
        Outcome filterFailure = call.filterFailure();
        if (filterFailure != null) {
            return new DeliveryResult(List.of(filterFailure), false);
        }
        return delivery.crashGuard.run(
                call,
                Boolean.FALSE.equals(takesBatches),
                () -> invoke(call, nanos),
                failure -> storeFailure.compareAndSet(null, failure));
    }

    private DeliveryResult invoke(Call call, long nanos) throws Exception {
        // Filling a queue or a child stream is the engine's own work.
        ChildSpec<T> spec = delivery.childRuntime.spec();
        if (spec.projection() == null && spec.transactional() == null) {
            return invoke(call, nanos, delivery.platform::nanoTime);
        }
        MdcScope mdc = new MdcScope();
        try (PoolLimiter.Call watched = pool.begin()) {
            return invoke(call, nanos, watched::elapsedNanos);
        } finally {
            mdc.restore();
        }
    }

    private DeliveryResult invoke(Call call, long nanos, LongSupplier clock) throws Exception {
        return delivery.batchDelivery.deliver(new CallBatch(
                call, delivery.slice.next(nanos), clock, Boolean.FALSE.equals(takesBatches), delivery, checkpointer));
    }

    /** Returns when the calls since the last invocation may be checkpointed. */
    Timing timing() {
        boolean isBacklog =
                reader.readsAhead() && backlogEvents >= Math.min(BACKLOG_RECORDS, delivery.settings.slabRecords());
        backlogEvents = 0;
        if (checkpointWanted.getAndSet(false) && !isBacklog) {
            return Timing.NOW;
        }
        if (isBacklog) {
            return Timing.BACKGROUND;
        }
        return dispatcher.nextCallIn() == 0 && !throttle.isWaiting() && !pool.isWaiting()
                ? Timing.DEFERRED
                : Timing.DEFERRABLE;
    }
}
