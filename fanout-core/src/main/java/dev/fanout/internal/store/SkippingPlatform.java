// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.List;

/**
 * A view of a platform whose clock the testkit can move forward, so that a test need not wait for retries. The clock moves only while
 * none of this view's tasks runs, so no call seems slow or times out. Thread-safe.
 */
public final class SkippingPlatform implements Platform {

    private final Platform system;
    private volatile long skipped;
    private int tasks;

    /** Creates a view whose clock begins at that of {@code system}. */
    public SkippingPlatform(Platform system) {
        this.system = system;
    }

    /** Moves the clock unless a task is running, and returns whether it did. Scheduled tasks do not move, so the caller wakes the workers. */
    public synchronized boolean skipIfIdle(Duration length) {
        skipped += tasks == 0 ? length.toNanos() : 0;
        return tasks == 0;
    }

    @Override
    public long nanoTime() {
        return system.nanoTime() + skipped;
    }

    @Override
    public void execute(Runnable task) {
        count(1);
        try {
            system.execute(() -> {
                try {
                    task.run();
                } finally {
                    count(-1);
                }
            });
        } catch (RuntimeException | Error notStarted) {
            count(-1);
            throw notStarted;
        }
    }

    private synchronized void count(int change) {
        tasks += change;
    }

    @Override
    public void executeAll(List<Runnable> all, int atOnce) {
        system.executeAll(all, atOnce);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return system.schedule(delay, task);
    }

    @Override
    public boolean isInside() {
        return system.isInside();
    }

    @Override
    public long random() {
        return system.random();
    }

    @Override
    public boolean shutdown(Duration timeout) {
        return system.shutdown(timeout);
    }
}
