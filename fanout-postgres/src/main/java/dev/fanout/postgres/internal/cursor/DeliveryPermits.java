// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.FanoutException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Lets only so many at a time have a connection for as long as code of the application runs, so that the pool has some left for
 * relay, heartbeat and every other child. No child has all of them: one that hangs would keep the others waiting for ever. Who waits
 * for a turn has no connection; first come, first served. Safe for use by many threads.
 */
final class DeliveryPermits {

    private final Semaphore free;
    private final int ofOne;
    private final Map<String, Semaphore> children = new ConcurrentHashMap<>();

    DeliveryPermits(int atOnce) {
        this.free = new Semaphore(atOnce, true);
        this.ofOne = Math.max(1, atOnce - 1);
    }

    /** Waits for a turn, which {@link #end} ends. */
    void take(String child) {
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

    void end(String child) {
        free.release();
        of(child).release();
    }

    private Semaphore of(String child) {
        return children.computeIfAbsent(child, any -> new Semaphore(ofOne, true));
    }
}
