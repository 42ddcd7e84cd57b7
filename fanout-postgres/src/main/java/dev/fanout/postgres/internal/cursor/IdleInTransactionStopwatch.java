// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import java.time.Duration;

/**
 * Measures how long a projection's transaction has been idle, because the server closes the connection after the idle
 * timeout. Time spent in a statement does not count. Thread-safe.
 */
final class IdleInTransactionStopwatch {

    private final long limit;
    private int running;
    private long since = System.nanoTime();
    private boolean expired;

    /** Starts the timer. {@code limit} is the server's idle-in-transaction timeout. */
    IdleInTransactionStopwatch(Duration limit) {
        this.limit = limit.toNanos();
    }

    /** Records that a statement has started. */
    synchronized void statementStarted() {
        expired |= left() <= 0;
        running++;
    }

    /** Records that a statement has finished. */
    synchronized void statementFinished() {
        running--;
        since = System.nanoTime();
    }

    /**
     * Returns the remaining idle time, minus a quarter of the limit as a margin for latency and for the caller to
     * abort.
     */
    synchronized Duration remaining() {
        return Duration.ofNanos(left() - limit / 4);
    }

    /** Returns whether the limit was ever exceeded. If so, the projection's idleness has ended the transaction. */
    synchronized boolean hasExpired() {
        return expired || left() <= 0;
    }

    private long left() {
        return running > 0 ? limit : limit - (System.nanoTime() - since);
    }
}
