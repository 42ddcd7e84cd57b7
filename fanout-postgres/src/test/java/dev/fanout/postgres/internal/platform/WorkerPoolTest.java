// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WorkerPoolTest {

    private static final Duration LONG = Duration.ofHours(1);

    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
    private WorkerPool pool = new WorkerPool(this::newThread, LONG);

    @AfterEach
    void shutdownEndsAllThreads() throws InterruptedException {
        pool.shutdown();
        for (Thread thread : threads) {
            assertEnds(thread);
        }
    }

    @Test
    void the_most_recently_used_idle_thread_takes_the_next_task() throws Exception {
        Semaphore release = new Semaphore(0);
        pool.execute(release::acquireUninterruptibly);
        Thread first = threads.element();
        awaitIdle(call(Thread::currentThread));
        release.release();
        awaitIdle(first);

        assertThat(call(Thread::currentThread)).isSameAs(first);
        assertThat(threads).hasSize(2);
    }

    @Test
    void an_idle_thread_expires() throws Exception {
        pool = new WorkerPool(this::newThread, Duration.ofMillis(1));
        Thread first = call(Thread::currentThread);

        assertEnds(first);
        assertThat(call(Thread::currentThread)).isNotSameAs(first);
    }

    @Test
    void each_task_runs_once_while_threads_expire() throws Exception {
        pool = new WorkerPool(this::newThread, Duration.ofNanos(20_000));
        Semaphore runs = new Semaphore(0);
        for (int i = 0; i < 1_000; i++) {
            pool.execute(runs::release);
            assertThat(runs.tryAcquire(30, SECONDS)).isTrue();
        }
        shutdownEndsAllThreads();

        assertThat(runs.availablePermits()).isZero();
    }

    @Test
    void a_task_that_throws_reaches_the_uncaught_exception_handler_and_later_tasks_run() throws Exception {
        Error failure = new StackOverflowError("on purpose");
        pool.execute(() -> {
            throw failure;
        });

        assertThat(uncaught.get(30, SECONDS)).isSameAs(failure);
        assertThat(call(() -> "ran")).isEqualTo("ran");
    }

    @Test
    void an_interrupt_does_not_reach_the_next_task() throws Exception {
        pool.execute(() -> Thread.currentThread().interrupt());
        Thread thread = threads.element();
        awaitIdle(thread);
        assertThat(call(Thread::interrupted)).isFalse();

        awaitIdle(thread);
        thread.interrupt();
        assertThat(call(Thread::interrupted)).isFalse();
        assertThat(threads).containsExactly(thread);
    }

    @Test
    void an_interrupted_caller_hands_its_task_over_and_keeps_its_flag() throws Exception {
        awaitIdle(call(Thread::currentThread));
        Semaphore runs = new Semaphore(0);

        Thread.currentThread().interrupt();
        pool.execute(runs::release);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(runs.tryAcquire(30, SECONDS)).isTrue();
    }

    @Test
    void an_idle_thread_does_not_keep_its_task_reachable() {
        WeakReference<Runnable> task = executeAndDrop();
        awaitIdle(threads.element());

        await(() -> {
            System.gc();
            return task.get() == null;
        });
    }

    @Test
    void a_thread_that_cannot_start_fails_only_that_call() throws Exception {
        AtomicBoolean exhausted = new AtomicBoolean(true);
        pool = new WorkerPool(task -> exhausted.get() ? new UnstartableThread() : newThread(task), LONG);
        AtomicInteger runs = new AtomicInteger();

        assertThatThrownBy(() -> pool.execute(runs::incrementAndGet)).isInstanceOf(OutOfMemoryError.class);
        exhausted.set(false);
        assertThat(call(runs::get)).isZero();
    }

    @Test
    void a_factory_that_returns_no_thread_rejects_the_task() {
        pool = new WorkerPool(task -> null, LONG);

        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void shutdown_ends_idle_threads_and_lets_a_running_task_finish() throws Exception {
        Semaphore release = new Semaphore(0);
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        pool.execute(() -> {
            release.acquireUninterruptibly();
            interrupted.complete(Thread.interrupted());
        });
        Thread idle = call(Thread::currentThread);
        awaitIdle(idle);

        pool.shutdown();

        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertEnds(idle);
        release.release();
        assertThat(interrupted.get(30, SECONDS)).isFalse();
    }

    @Test
    void a_thread_that_is_constructed_during_shutdown_does_not_start() {
        pool = new WorkerPool(
                task -> {
                    pool.shutdown();
                    return newThread(task);
                },
                LONG);

        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertThat(threads.element().getState()).isEqualTo(Thread.State.NEW);
    }

    private WeakReference<Runnable> executeAndDrop() {
        Runnable task = new AtomicInteger()::incrementAndGet;
        pool.execute(task);
        return new WeakReference<>(task);
    }

    private <T> T call(Supplier<T> task) throws Exception {
        return CompletableFuture.supplyAsync(task, pool::execute).get(30, SECONDS);
    }

    private Thread newThread(Runnable task) {
        Thread thread = new Thread(task, "worker-pool-test");
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failed, failure) -> uncaught.complete(failure));
        threads.add(thread);
        return thread;
    }

    private static void assertEnds(Thread thread) throws InterruptedException {
        thread.join(30_000);
        assertThat(thread.isAlive()).isFalse();
    }

    /** No task of these tests waits with a timeout. */
    private static void awaitIdle(Thread thread) {
        await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    }

    private static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + SECONDS.toNanos(30);
        while (!condition.getAsBoolean()) {
            assertThat(deadline - System.nanoTime()).as("time left").isPositive();
            Thread.onSpinWait();
        }
    }

    private static final class UnstartableThread extends Thread {
        @Override
        public synchronized void start() {
            throw new OutOfMemoryError("unable to create native thread");
        }
    }
}
