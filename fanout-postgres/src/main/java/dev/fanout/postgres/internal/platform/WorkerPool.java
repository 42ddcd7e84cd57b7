// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Gives each task to an idle thread, or to a new one. There is no queue and no thread limit: a task queued behind another that
 * blocks in the store could wait forever. A task that throws ends its thread. Thread-safe.
 *
 * <p>It MUST NOT be or use an {@link java.util.concurrent.Executor}. OpenTelemetry's Java agent makes those run a task in the
 * caller's trace, and a worker that one request wakes goes on to deliver the events of all others.
 */
final class WorkerPool {

    private final ThreadFactory threads;
    private final long keepAliveNanos;

    /** The most recently used worker comes first, so that surplus threads expire. Guarded by itself. */
    private final Deque<Worker> idle = new ArrayDeque<>();

    /** Set under this pool's monitor, under which threads also start. */
    private volatile boolean isShutdown;

    WorkerPool(ThreadFactory threads, Duration keepAlive) {
        this.threads = threads;
        this.keepAliveNanos = keepAlive.toNanos();
    }

    /**
     * Runs a task on another thread. If this method throws, the task does not run.
     *
     * @throws RejectedExecutionException after {@link #shutdown}, or if the factory returns no thread
     * @throws OutOfMemoryError if the system cannot start a thread
     */
    void execute(Runnable task) {
        Objects.requireNonNull(task, "task");
        Worker worker;
        synchronized (idle) {
            requireRunning();
            worker = idle.pollFirst();
            if (worker != null) {
                worker.task = task;
            }
        }
        if (worker != null) {
            LockSupport.unpark(worker.thread);
        } else {
            startWorker(task);
        }
    }

    private void startWorker(Runnable task) {
        Worker worker = new Worker();
        Thread thread = threads.newThread(worker);
        if (thread == null) {
            throw rejection();
        }
        worker.thread = thread;
        // A thread that started after shutdown() has returned would escape the caller's join.
        synchronized (this) {
            requireRunning();
            worker.task = task;
            thread.start();
        }
    }

    private void requireRunning() {
        if (isShutdown) {
            throw rejection();
        }
    }

    private static RejectedExecutionException rejection() {
        return new RejectedExecutionException("the platform is shut down");
    }

    boolean isShutdown() {
        return isShutdown;
    }

    /** Rejects new tasks and ends the idle threads. Accepted tasks still run, without an interrupt. */
    synchronized void shutdown() {
        isShutdown = true;
        synchronized (idle) {
            idle.forEach(worker -> LockSupport.unpark(worker.thread));
        }
    }

    private final class Worker implements Runnable {

        private volatile @Nullable Thread thread;
        private volatile @Nullable Runnable task;

        @Override
        public void run() {
            do {
                runTask();
            } while (awaitTask());
        }

        /** A method of its own, so that no local variable keeps the task reachable while the thread is idle. */
        private void runTask() {
            Runnable current = Objects.requireNonNull(task);
            task = null;
            // An interrupt that was meant for the previous task must not reach this one.
            Thread.interrupted();
            current.run();
        }

        /** Returns false if the thread should end. */
        private boolean awaitTask() {
            synchronized (idle) {
                idle.addFirst(this);
            }
            long deadline = System.nanoTime() + keepAliveNanos;
            while (task == null) {
                long left = deadline - System.nanoTime();
                if (left <= 0 || isShutdown) {
                    synchronized (idle) {
                        // A worker that is no longer listed has just received a task.
                        return !idle.removeLastOccurrence(this);
                    }
                }
                // With the flag set, parking would return at once.
                Thread.interrupted();
                LockSupport.parkNanos(this, left);
            }
            return true;
        }
    }
}
