// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.FanoutException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits how many deliveries hold a connection while application code runs, so that connections remain for the relay,
 * the heartbeat and other children. Unless there is only one permit, no child can take them all, so a hanging child
 * does not block the others. Callers wait in FIFO order, without a connection. Thread-safe.
 */
final class DeliveryConnectionLimiter {

    private final Semaphore free;
    private final int perChild;
    private final Map<String, Semaphore> children = new ConcurrentHashMap<>();
    private final Map<String, Lock> turns = new ConcurrentHashMap<>();

    DeliveryConnectionLimiter(int atOnce) {
        this.free = new Semaphore(atOnce, true);
        this.perChild = Math.max(1, atOnce - 1);
    }

    /** Waits for a permit. Release it with {@link #release}. */
    void acquire(String child) {
        Semaphore own = of(child);
        try {
            own.acquire();
            try {
                free.acquire();
            } catch (InterruptedException e) {
                own.release();
                throw e;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FanoutException("interrupted while waiting for a connection to deliver with", e);
        }
    }

    void release(String child) {
        free.release();
        of(child).release();
    }

    /** Returns the lock that a serial delivery takes before its permit, so that the child uses one connection. */
    Lock turn(String child) {
        return turns.computeIfAbsent(child, any -> new ReentrantLock(true));
    }

    private Semaphore of(String child) {
        return children.computeIfAbsent(child, any -> new Semaphore(perChild, true));
    }
}
