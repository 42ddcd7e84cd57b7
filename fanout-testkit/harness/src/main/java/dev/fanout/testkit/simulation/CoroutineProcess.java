// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/** A process on a {@link CoroutineScheduler}. Its calls overlap in virtual time as they would on real threads. */
final class CoroutineProcess implements Platform {

    private static final long MAX_CLOCK_READS = 1_000_000;

    private final CoroutineScheduler scheduler;
    private final Random random;
    private final long origin;
    private boolean stopped;
    private boolean killed;
    private boolean terminated;
    private long clockReads;
    private long clockReadAt;

    CoroutineProcess(CoroutineScheduler scheduler, Random random) {
        this.scheduler = scheduler;
        this.random = random;
        this.origin = random.nextLong();
    }

    /** Stops or continues the process, like SIGSTOP and SIGCONT. */
    void setStopped(boolean value) {
        stopped = value;
    }

    boolean isStopped() {
        return stopped;
    }

    /** Discards the tasks, and ends every wait at once so that its thread becomes free. */
    void kill() {
        killed = true;
        stopped = false;
        shutdown(Duration.ZERO);
    }

    boolean isKilled() {
        return killed;
    }

    /** Takes time inside a call. Returns false if the call was interrupted. */
    boolean sleep(long nanos) {
        return scheduler.sleep(this, nanos);
    }

    @Override
    public long nanoTime() {
        clockReads = scheduler.now() == clockReadAt ? clockReads + 1 : 0;
        clockReadAt = scheduler.now();
        if (clockReads > MAX_CLOCK_READS) {
            throw new IllegalStateException("the process is in a busy loop");
        }
        return origin + scheduler.now();
    }

    /** Returns whether the process has read the clock so often at one time that it must be in a busy loop. */
    boolean isSpinning() {
        return clockReads > MAX_CLOCK_READS;
    }

    @Override
    public void execute(Runnable task) {
        if (terminated) {
            throw new RejectedExecutionException("the process has terminated");
        }
        scheduler.add(this, 0, task);
    }

    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        Deque<Runnable> waiting = new ArrayDeque<>(tasks);
        AtomicInteger unfinished = new AtomicInteger(tasks.size());
        Runnable worker = () -> {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().run();
                unfinished.decrementAndGet();
            }
        };
        for (int i = 1; i < Math.min(atOnce, tasks.size()); i++) {
            schedule(Duration.ZERO, worker);
        }
        worker.run();
        scheduler.await(this, Long.MAX_VALUE, () -> unfinished.get() == 0);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return terminated ? () -> {} : scheduler.add(this, delay.toNanos(), task);
    }

    @Override
    public boolean await(Future<?> end, long nanos) {
        scheduler.await(this, nanos, end::isDone);
        return end.isDone();
    }

    @Override
    public long random() {
        return random.nextLong();
    }

    @Override
    public boolean shutdown(Duration timeout) {
        terminated = true;
        scheduler.removeTasks(this);
        return true;
    }
}
