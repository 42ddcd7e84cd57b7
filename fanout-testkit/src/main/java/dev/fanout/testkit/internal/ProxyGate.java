// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** Blocks or delays the data that passes through a proxy. */
public final class ProxyGate {

    /** The two directions. */
    public enum Flow {
        /** Client requests. */
        TO_SERVER,
        /** Server responses. */
        TO_CLIENT
    }

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Set<Flow> held = EnumSet.noneOf(Flow.class);
    private Duration delay = Duration.ZERO;

    /** Blocks or unblocks one direction. */
    public void hold(Flow flow, boolean hold) {
        change(() -> {
            if (hold) {
                held.add(flow);
            } else {
                held.remove(flow);
            }
        });
    }

    /** Sets the delay for each chunk. */
    public void delay(Duration wanted) {
        change(() -> delay = wanted);
    }

    /** Removes all blocks and the delay. */
    public void open() {
        change(() -> {
            held.clear();
            delay = Duration.ZERO;
        });
    }

    /** Wakes waiting threads so that they recheck their connection's state. */
    void wakeWaiters() {
        change(() -> {});
    }

    /** Waits until data may pass in a direction. Returns false if the connection is abandoned first. */
    boolean awaitOpen(Flow flow, BooleanSupplier abandoned) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            long nanos = delay.toNanos();
            while (!abandoned.getAsBoolean() && nanos > 0 && !delay.isZero()) {
                nanos = changed.awaitNanos(nanos);
            }
            while (!abandoned.getAsBoolean() && held.contains(flow)) {
                changed.await();
            }
            return !abandoned.getAsBoolean();
        } finally {
            lock.unlock();
        }
    }

    private void change(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
