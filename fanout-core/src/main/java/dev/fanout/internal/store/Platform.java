// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Supplies the clock, threads and randomness; the engine has none of its own. Implementations are thread-safe. */
public interface Platform {

    /**
     * Reads a monotonic clock.
     *
     * @return nanoseconds since an arbitrary fixed origin
     */
    long nanoTime();

    /**
     * Runs a task asynchronously. The task may block in the store or in a projection.
     *
     * @param task the task
     */
    void execute(Runnable task);

    /**
     * Runs tasks concurrently and waits for all of them. Tasks start in list order, and may run on the calling thread.
     *
     * @param tasks the tasks, which must not throw
     * @param atOnce the maximum number of tasks running at a time
     */
    void executeAll(List<Runnable> tasks, int atOnce);

    /**
     * Runs a task after a delay. The task must be short and hand any real work to another thread.
     *
     * @param delay the delay
     * @param task the task
     * @return a handle that cancels the task
     */
    Timer schedule(Duration delay, Runnable task);

    /**
     * Waits for a future to complete. Must not be called from a worker's step, because it blocks the thread.
     *
     * @param end the future; failure and cancellation count as completion
     * @param nanos the timeout in nanoseconds; an interrupt ends the wait early and leaves the interrupt flag set
     * @return whether the future has completed
     */
    default boolean await(Future<?> end, long nanos) {
        try {
            end.get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException | CancellationException either) {
            return end.isDone();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return end.isDone();
    }

    /**
     * Returns whether the calling thread belongs to the platform. Such a thread can deadlock if it waits for the
     * engine.
     *
     * @return true in code that the engine is calling
     */
    default boolean isInside() {
        return false;
    }

    /**
     * Gives the threads of later tasks the inheritable thread-local values that the calling thread has now, if it also
     * submitted the first task. The engine calls this when it starts. The default does nothing.
     *
     * @since 0.10.0
     */
    default void inheritFromCaller() {}

    /**
     * Returns the platform of the workers that wait for retries. A test can move its clock forward, so a reading of that clock MUST
     * NOT be compared with this platform's, or with the database's.
     *
     * @return a view of this platform, or this platform itself
     */
    default Platform forRetries() {
        return this;
    }

    /**
     * Returns a random number, independent of those generated in other processes.
     *
     * @return 64 random bits
     */
    long random();

    /**
     * Stops the threads and waits for running tasks.
     *
     * @param timeout the maximum time to wait
     * @return whether all tasks finished in time
     */
    boolean shutdown(Duration timeout);

    /** A handle to a scheduled task. */
    interface Timer {

        /** Cancels the task if it has not started. */
        void cancel();
    }
}
