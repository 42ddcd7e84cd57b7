// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one worker on the platform's threads, never two at a time.
 *
 * <p>States: IDLE (a timer may be set) → BUSY (a task is with the executor, or runs) → IDLE or BUSY again, and STOPPED. A
 * signal while BUSY is remembered, so that what was written before a signal is always seen by a step that begins after it.
 * Nothing holds a thread while it is IDLE.
 */
public final class WorkerRunner {

    private enum State {
        IDLE,
        BUSY,
        STOPPED
    }

    private final Platform platform;
    private final Worker worker;
    private final OutageTracker outageTracker;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    private State state = State.IDLE;
    private boolean signalled;
    private boolean stopping;
    private Platform.@Nullable Timer timer;

    /**
     * Makes an activity that has not begun.
     *
     * @param platform time and threads
     * @param worker whose steps to run
     * @param outageTracker what becomes of failures
     */
    public WorkerRunner(Platform platform, Worker worker, OutageTracker outageTracker) {
        this.platform = platform;
        this.worker = worker;
        this.outageTracker = outageTracker;
    }

    /** Asks for a step at once; begins the activity where it has not begun. */
    public synchronized void signal() {
        if (state == State.BUSY) {
            signalled = true;
        } else if (state == State.IDLE) {
            queue();
        }
    }

    /**
     * Asks for a step after a while, unless one comes earlier.
     *
     * @param delay how long to wait
     */
    public void signalAfter(Duration delay) {
        try {
            platform.schedule(delay, this::signal);
        } catch (RejectedExecutionException shutDown) {
            // the engine is closed, and who appends goes on
        }
    }

    /**
     * Ends the activity. A step that is running runs to its end.
     *
     * @return completed when no step runs and none will
     */
    public synchronized CompletableFuture<Void> stop() {
        stopping = true;
        cancelTimer();
        if (state == State.IDLE) {
            end();
        }
        return stopped;
    }

    private void queue() {
        cancelTimer();
        state = State.BUSY;
        try {
            platform.execute(this::run);
        } catch (RejectedExecutionException shutDown) {
            end();
        }
    }

    private void run() {
        boolean more = begin();
        while (more) {
            more = settle(stepOrPause());
        }
    }

    /** Lets the worker do what is left to do. MUST come after its last step. */
    public void finish() {
        worker.finish();
    }

    private synchronized boolean begin() {
        signalled = false;
        if (stopping) {
            end();
        }
        return !stopping;
    }

    private NextStep stepOrPause() {
        long since = outageTracker.over();
        try {
            NextStep nextStep = worker.step();
            if (!nextStep.idle()) {
                outageTracker.succeeded(worker.name());
            }
            return nextStep;
        } catch (Throwable failure) {
            if (failure instanceof RejectedExecutionException && isStopping()) {
                return NextStep.ON_SIGNAL; // the process is closed, and did not wait for this step
            }
            return NextStep.after(worker.pause(outageTracker.failed(worker.name(), since, failure)));
        }
    }

    private synchronized boolean isStopping() {
        return stopping;
    }

    /** Returns whether to go on with another step on this thread. */
    private synchronized boolean settle(NextStep nextStep) {
        if (stopping) {
            end();
            return false;
        }
        if (signalled || nextStep.nanos() <= 0) {
            signalled = false;
            return true;
        }
        state = State.IDLE;
        if (!nextStep.onSignalOnly()) {
            timer = platform.schedule(Duration.ofNanos(nextStep.nanos()), this::signal);
        }
        return false;
    }

    private void end() {
        state = State.STOPPED;
        cancelTimer();
        outageTracker.ended(worker.name());
        stopped.complete(null);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
