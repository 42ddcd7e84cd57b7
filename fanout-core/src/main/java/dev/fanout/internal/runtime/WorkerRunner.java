// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one worker on the platform's threads, one at a time.
 * <p>The runner alternates between IDLE (no thread is used; a timer may be set) and BUSY (a task is queued or running)
 * until it is STOPPED. A signal received while BUSY triggers another step, so a write made before a signal is always
 * seen by a step that starts after it.
 */
public final class WorkerRunner implements WorkerHandle {

    private static final SanitizingLogger LOG = SanitizingLogger.of(WorkerRunner.class);

    private enum RunState {
        IDLE,
        BUSY,
        STOPPED
    }

    private final Platform platform;
    private final Worker worker;
    private final DatabaseOutageTracker databaseOutageTracker;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    private RunState runState = RunState.IDLE;
    private boolean signalled;
    private boolean finishing;
    private int tasks;
    private volatile boolean hadTasks;
    private volatile boolean stopping;
    private Platform.@Nullable Timer timer;

    /** Creates an idle runner. The first signal starts it. */
    public WorkerRunner(Platform platform, Worker worker, DatabaseOutageTracker databaseOutageTracker) {
        this.platform = platform;
        this.worker = worker;
        this.databaseOutageTracker = databaseOutageTracker;
    }

    @Override
    public synchronized void signal() {
        if (runState == RunState.BUSY) {
            signalled = true;
        } else if (runState == RunState.IDLE) {
            queue();
        }
    }

    @Override
    public void execute(Runnable task) {
        countTasks(1);
        try {
            platform.execute(() -> {
                try {
                    task.run();
                } finally {
                    countTasks(-1);
                }
            });
        } catch (RuntimeException | Error notStarted) {
            countTasks(-1);
            throw notStarted;
        }
    }

    private synchronized void countTasks(int change) {
        hadTasks = true;
        tasks += change;
        if (change < 0) {
            signal();
        }
    }

    /** Requests a step after a delay. Other steps may run earlier. */
    public void signalAfter(Duration delay) {
        try {
            platform.schedule(delay, this::signal);
        } catch (RejectedExecutionException shutDown) {
            // The engine is closed, which must not fail the caller's append.
        }
    }

    /**
     * Stops the runner without interrupting a running step.
     *
     * @return a future that completes when the last step and the worker's tasks have finished
     */
    public synchronized CompletableFuture<Void> stop() {
        boolean first = !stopping;
        stopping = true;
        cancelTimer();
        if (runState == RunState.IDLE && tasks == 0) {
            end();
        } else if (runState == RunState.IDLE && first) {
            queue();
        }
        return stopped;
    }

    private void queue() {
        cancelTimer();
        runState = RunState.BUSY;
        try {
            platform.execute(this::run);
        } catch (RejectedExecutionException shutDown) {
            end();
        }
    }

    private void run() {
        boolean more = true;
        while (more) {
            more = scheduleNext(begin() ? stepOrBackOff() : finishTasks());
        }
    }

    /** Stores the work of a stopping worker's tasks as they end, because one of them may hang. */
    private NextStep finishTasks() {
        try {
            if (hadTasks) {
                worker.finish();
            }
        } catch (RuntimeException failure) {
            LOG.debug("worker={} could not finish yet", worker.name(), failure);
        }
        return NextStep.ON_SIGNAL;
    }

    /** Calls {@link Worker#finish}. MUST be called after the last step. */
    public void finish() {
        worker.finish();
    }

    private synchronized boolean begin() {
        signalled = false;
        finishing = stopping;
        return !stopping;
    }

    private NextStep stepOrBackOff() {
        long since = databaseOutageTracker.endedOutages();
        try {
            NextStep nextStep = worker.step();
            if (!nextStep.idle()) {
                databaseOutageTracker.succeeded(worker.name());
            }
            return nextStep;
        } catch (Throwable failure) {
            if (failure instanceof RejectedExecutionException && isStopping()) {
                return NextStep.ON_SIGNAL; // The engine closed without waiting for this step.
            }
            return NextStep.after(worker.pause(databaseOutageTracker.failed(worker.name(), since, failure)));
        }
    }

    /** Returns whether {@link #stop} was called. */
    public boolean isStopping() {
        return stopping;
    }

    /** Returns whether to run another step on this thread. */
    private synchronized boolean scheduleNext(NextStep nextStep) {
        if (stopping ? hadTasks && (signalled || !finishing) : signalled || nextStep.nanos() <= 0) {
            return true;
        }
        if (stopping && tasks == 0) {
            end();
            return false;
        }
        runState = RunState.IDLE;
        if (!nextStep.onSignalOnly()) {
            timer = platform.schedule(Duration.ofNanos(nextStep.nanos()), this::signal);
        }
        return false;
    }

    private void end() {
        runState = RunState.STOPPED;
        cancelTimer();
        databaseOutageTracker.ended(worker.name());
        stopped.complete(null);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
