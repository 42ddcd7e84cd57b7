// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.SkippingPlatform;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production {@link Platform}: the system's monotonic clock, threads created on demand, one timer thread and a
 * cryptographic random source. All threads are daemons named {@code fanout-<name>-<n>}. None exists before the first
 * task or after {@link #shutdown}.
 *
 * <p>Thread-safe. After {@link #shutdown}, it rejects tasks with a {@link RejectedExecutionException}.
 */
public final class SystemPlatform implements Platform {

    private static final Logger LOG = LoggerFactory.getLogger(SystemPlatform.class);

    /** Long enough for a busy worker's next step to reuse a thread, and short enough to keep few threads when idle. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

    private final BufferedSecureRandom random = new BufferedSecureRandom();
    private final PlatformThreads threads;
    private final ScheduledThreadPoolExecutor timer;
    private final SkippingPlatform retries = new SkippingPlatform(this);
    private volatile WorkerPool pool;

    private SystemPlatform(String name) {
        this.threads = new PlatformThreads("fanout-" + name + "-");
        this.pool = new WorkerPool(threads, KEEP_ALIVE);
        this.timer = new ScheduledThreadPoolExecutor(1, threads);
        // A woken worker cancels its timer. Without this policy, cancelled timers stay queued until they are due.
        timer.setRemoveOnCancelPolicy(true);
    }

    /**
     * Creates a platform, without starting a thread.
     *
     * @param name the part of each thread name after {@code fanout-}
     * @return the platform
     */
    public static SystemPlatform create(String name) {
        return new SystemPlatform(Objects.requireNonNull(name, "name"));
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
        WorkerPool current = pool;
        try {
            current.execute(task);
        } catch (RejectedExecutionException rejected) {
            if (pool.equals(current)) {
                throw rejected;
            }
            execute(task);
        }
    }

    /** Also retires the existing threads, once their tasks have ended. */
    @Override
    public synchronized void inheritFromCaller() {
        WorkerPool former = pool;
        if (!former.isShutdown() && threads.inheritFromCaller()) {
            pool = new WorkerPool(threads, KEEP_ALIVE);
            former.shutdown();
        }
    }

    /** Constructs a thread that inherits what the workers do. The caller starts and ends it. */
    public Thread construct(Supplier<Thread> constructor) {
        return threads.construct(constructor);
    }

    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        new ParallelTasks(tasks).run(this::execute, atOnce);
    }

    /** A tracing agent may run the task in the caller's trace, so it MUST pass application code to {@link #execute}. */
    @Override
    public Timer schedule(Duration delay, Runnable task) {
        ScheduledFuture<?> scheduled = timer.schedule(() -> run(task), nanos(delay), TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    @Override
    public boolean isInside() {
        return threads.owns(Thread.currentThread());
    }

    @Override
    public Platform forRetries() {
        return retries;
    }

    @Override
    public long random() {
        return random.next();
    }

    /**
     * Rejects new tasks, cancels pending timers and waits for running tasks. Interrupts tasks that exceed the timeout.
     *
     * @param timeout the maximum time to wait
     * @return whether all tasks ended in time
     */
    @Override
    public boolean shutdown(Duration timeout) {
        long deadline = System.nanoTime() + nanos(timeout);
        timer.shutdownNow();
        synchronized (this) {
            pool.shutdown();
        }
        threads.close();
        boolean ended = threads.join(deadline);
        if (!ended) {
            threads.interruptCalls();
        }
        return ended;
    }

    /** Logs a task's failure, so that it does not affect other tasks on the shared timer thread. */
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.warn("a timer task failed; the engine continues with the next one", e);
        }
    }

    private static long nanos(Duration duration) {
        // Half of the range, so that adding the current time cannot overflow.
        Duration longest = Duration.ofNanos(Long.MAX_VALUE / 2);
        return duration.compareTo(longest) < 0 ? duration.toNanos() : longest.toNanos();
    }
}
