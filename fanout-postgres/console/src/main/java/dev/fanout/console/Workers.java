// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs database work with a deadline. During an outage a pool can block for 30 seconds and a socket indefinitely, so the
 * request's thread cannot do the work itself. Four threads limit the console to four of the application's connections.
 * Idle threads end after a second, so a console needs no closing.
 */
final class Workers {

    private static final int THREADS = 4;

    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            FanoutThread.factory("fanout-console-query"));

    Workers() {
        executor.allowCoreThreadTimeOut(true);
    }

    /** Runs a query, and interrupts it at the deadline. */
    <R> R read(Duration deadline, Supplier<R> work) {
        return call(deadline, work, true);
    }

    /** Runs a change. One that has started continues after the deadline; one that has not is dropped. */
    <R> R write(Duration deadline, Supplier<R> work) {
        return call(deadline, work, false);
    }

    private <R> R call(Duration deadline, Supplier<R> work, boolean interruptible) {
        FutureTask<R> task = new FutureTask<>(work::get);
        executor.execute(task);
        try {
            return task.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new StoreUnavailableException(
                    "The database did not answer within " + Units.duration(deadline) + ".", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreUnavailableException("The server interrupted the request.", e);
        } finally {
            task.cancel(interruptible);
            executor.remove(task);
        }
    }
}
