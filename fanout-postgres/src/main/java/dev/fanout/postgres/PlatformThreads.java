// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.spi.internal.CallThread;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Creates and tracks the threads of one platform, so that shutdown can join them. An executor reports termination while
 * its last thread is still exiting, which an application's leak detector would notice.
 */
final class PlatformThreads implements ThreadFactory {

    private final String prefix;
    private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
    private final AtomicLong count = new AtomicLong();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();

    PlatformThreads(String prefix) {
        this.prefix = prefix;
    }

    @Override
    public Thread newThread(Runnable task) {
        threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
        Thread thread = new CallThread(task, prefix + count.incrementAndGet());
        thread.setDaemon(true);
        // Any application thread can trigger a new worker, which would otherwise inherit that thread's class loader.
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
