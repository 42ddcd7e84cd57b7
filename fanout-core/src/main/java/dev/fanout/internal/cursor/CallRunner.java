// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.cursor.CallExecutor.Input;
import dev.fanout.internal.cursor.CursorCheckpointer.Timing;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.WorkerHandle;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of a partition's {@link Dispatcher}. Without {@code concurrency}, each step of the worker runs one call
 * on its own thread. Otherwise the steps only start handler threads, which take one call after another while the worker
 * reads and checkpoints. A thread ends when nothing is ready, or when a second of its work is not yet stored.
 */
final class CallRunner {

    /** Keeps a checkpoint that is almost due from cutting a fast batch short. */
    private static final long MIN_SLICE = TimeSlice.LENGTH / 5;

    /** Storing a smaller batch takes too little time to be worth another thread. */
    private static final int BACKLOG_RECORDS = 512;

    private final OwnedPartition partition;
    private final CommitMode mode;
    private final Window window;
    private final Dispatcher dispatcher;
    private final CallLimits limits;
    private final CallExecutor executor;
    private final WindowReader reader;
    private final CheckpointScheduler scheduler;
    private final WorkerHandle handle;
    private final AtomicInteger activeThreads = new AtomicInteger();
    private final AtomicBoolean checkpointWanted = new AtomicBoolean();
    /** A failure of the store on a handler thread, which the next step throws. */
    private final AtomicReference<@Nullable Exception> storeFailure = new AtomicReference<>();

    private volatile Input input = Input.UNKNOWN;
    private int backlogEvents;

    CallRunner(
            OwnedPartition partition,
            CommitMode mode,
            Window window,
            Dispatcher dispatcher,
            CallLimits limits,
            CallExecutor executor,
            WindowReader reader,
            CheckpointScheduler scheduler,
            WorkerHandle handle) {
        this.partition = partition;
        this.mode = mode;
        this.window = window;
        this.dispatcher = dispatcher;
        this.limits = limits;
        this.executor = executor;
        this.reader = reader;
        this.scheduler = scheduler;
        this.handle = handle;
    }

    /** Runs a call or starts threads, if an entity is ready. Returns when to do that again. */
    NextStep run() throws Exception {
        Exception failure = storeFailure.getAndSet(null);
        if (failure != null) {
            throw failure;
        }
        reader.holdLaterEvents();
        CallLimits.Grant grant = limits.acquire(window);
        if (grant.calls() > 0) {
            if (input == Input.UNKNOWN) {
                input = executor.askInput();
            }
            if (!mode.target().isConcurrent()) {
                return callHere();
            }
            startThreads(Math.min(mode.target().threads() - activeThreads.get(), grant.calls()));
        }
        return grant.next();
    }

    boolean isIdle() {
        return dispatcher.running() == 0;
    }

    private @Nullable Call take(boolean isShared) {
        boolean mayStart = storeFailure.get() == null && limits.mayStart();
        return mayStart ? dispatcher.take(input == Input.SINGLE_EVENTS && !batchesRedeliveries(), isShared) : null;
    }

    /**
     * Returns whether to take calls as for a handler of batches, so that parked entities share a transaction once several have
     * succeeded. The handler still gets single events.
     */
    private boolean batchesRedeliveries() {
        return mode instanceof CommitMode.SharedTransaction
                && window.retryLoad() > 0
                && window.retriesFromLog() == 0
                && !executor.order().needsSeparateCalls();
    }

    private NextStep callHere() throws Exception {
        long passed = executor.invoker().eventsPassed();
        long begun = partition.now();
        DeliveryResult result = DeliveryResult.NOT_CALLED;
        try {
            do {
                result = callOnce();
            } while (result.acknowledged() > 0 && partition.now() - begun < mode.stepNanos());
        } finally {
            int called = (int) (executor.invoker().eventsPassed() - passed);
            limits.release(mode.callsProjection() ? called : result.acknowledged());
        }
        backlogEvents = result.failure() == null ? result.acknowledged() : 0;
        checkpointWanted.set(partition.now() - begun >= scheduler.interval().toNanos());
        return NextStep.NOW;
    }

    private DeliveryResult callOnce() throws Exception {
        boolean keptOrder = dispatcher.keepsOrder();
        Call call = take(reader.isShared());
        DeliveryResult result = DeliveryResult.NOT_CALLED;
        if (call != null) {
            try {
                long due = scheduler.nextStep().nanos();
                result = deliver(call, Math.clamp(due, MIN_SLICE, TimeSlice.LENGTH));
            } finally {
                executor.complete(call, result);
            }
            if (call.isRetry() || dispatcher.keepsOrder() != keptOrder) {
                reader.holdLaterEvents();
            }
        }
        return result;
    }

    private void startThreads(int count) {
        if (count > 0) {
            activeThreads.addAndGet(count);
            List<Runnable> threads = Collections.nCopies(count, this::callUntilIdle);
            try {
                handle.execute(() -> partition.platform().executeAll(threads, count));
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
                DeliveryResult result = deliverOrFail(call);
                executor.complete(call, result);
                if (window.isSaved(savedAt)) {
                    unsavedSince = call.begun();
                    savedAt = window.settledCount();
                }
                if (!window.isSaved(savedAt) && partition.now() - unsavedSince >= TimeSlice.LENGTH) {
                    checkpointWanted.set(true);
                    return;
                }
                if (result.failure() != null || call.isRetry() || needsStep()) {
                    handle.signal();
                }
            }
        } finally {
            activeThreads.decrementAndGet();
            handle.signal();
        }
    }

    /** Returns whether the worker has a checkpoint to schedule, a page to read, or a thread to start beside this one. */
    private boolean needsStep() {
        return !scheduler.isDeferring()
                || reader.wantsMore()
                || (activeThreads.get() < mode.target().threads() && window.callable() > 1);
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
        return executor.deliver(call, input, nanos, failure -> storeFailure.compareAndSet(null, failure));
    }

    /** Returns when the calls since the last invocation may be checkpointed. */
    Timing timing() {
        boolean isBacklog = reader.readsAhead()
                && backlogEvents
                        >= Math.min(BACKLOG_RECORDS, partition.settings().slabRecords());
        backlogEvents = 0;
        if (checkpointWanted.getAndSet(false) || isBacklog) {
            return isBacklog ? Timing.BACKGROUND : Timing.NOW;
        }
        return limits.hasReadyCall() ? Timing.DEFERRED : Timing.DEFERRABLE;
    }
}
