// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.FanoutThread;
import java.lang.ref.WeakReference;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates and tracks the threads of one platform, so that shutdown can join them. An executor reports termination while
 * its last thread is still exiting, which an application's leak detector would notice.
 *
 * <p>A thread takes its inheritable thread-local values and its priority from the thread that constructs it, and any request
 * can cause a new worker. So one <em>parent</em> thread, which runs no other code, constructs them all.
 */
final class PlatformThreads implements ThreadFactory {

    private final String prefix;
    private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
    private final AtomicLong count = new AtomicLong();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private @Nullable ExecutorService parent;
    private WeakReference<@Nullable Thread> creator = new WeakReference<>(null);
    private boolean closed;

    PlatformThreads(String prefix) {
        this.prefix = prefix;
    }

    /** Returns null after {@link #close}, so that the executor rejects the task. */
    @Override
    public @Nullable Thread newThread(Runnable task) {
        try {
            return construct(() -> track(new CallThread(task, prefix + count.incrementAndGet())));
        } catch (RejectedExecutionException closed) {
            return null;
        }
    }

    /** Constructs a thread on the parent. The first caller passes its values to the parent. */
    synchronized Thread construct(Supplier<Thread> constructor) {
        ExecutorService current = parent;
        if (current == null) {
            if (closed) {
                throw new RejectedExecutionException("the platform is shut down");
            }
            current = startParent();
        }
        Thread thread = CompletableFuture.supplyAsync(constructor, current).join();
        thread.setContextClassLoader(classLoader);
        return thread;
    }

    /**
     * Replaces the parent, so that it has the caller's current values. Returns false and keeps the parent if another thread has
     * created it: a leader election or a request that starts the engine must not replace the application's values.
     */
    synchronized boolean inheritFromCaller() {
        if (closed || parent == null || !Thread.currentThread().equals(creator.get())) {
            return false;
        }
        stopParent();
        startParent();
        return true;
    }

    private synchronized ExecutorService startParent() {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> track(new FanoutThread(task, prefix + "parent")));
        executor.prestartCoreThread();
        parent = executor;
        creator = new WeakReference<>(Thread.currentThread());
        return executor;
    }

    private synchronized void stopParent() {
        if (parent != null) {
            parent.shutdown();
            parent = null;
        }
    }

    synchronized void close() {
        closed = true;
        stopParent();
    }

    private Thread track(Thread thread) {
        threads.removeIf(other -> other.getState() == Thread.State.TERMINATED);
        thread.setDaemon(true);
        thread.setContextClassLoader(classLoader);
        threads.add(thread);
        return thread;
    }

    /** Returns whether this factory created the thread. */
    boolean owns(Thread thread) {
        return threads.contains(thread);
    }

    /** Interrupts the calls that are still running. */
    void interruptCalls() {
        threads.forEach(CallThread::interruptCall);
    }

    /**
     * Waits for all threads except the calling one to end.
     *
     * @param deadline a value of {@link System#nanoTime()}
     * @return whether they ended before the deadline
     */
    boolean join(long deadline) {
        for (Thread thread : threads) {
            if (thread != Thread.currentThread() && !join(thread, deadline)) {
                return false;
            }
        }
        return true;
    }

    private static boolean join(Thread thread, long deadline) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, Math.max(0, deadline - System.nanoTime()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }
}
