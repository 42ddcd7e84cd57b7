// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import java.time.Duration;

/**
 * For how long nothing has been done in a transaction that is lent: the server ends one that is idle for too long, and with it the
 * connection. A statement that runs is not idleness. Safe for use by many threads.
 */
final class IdleTimer {

    private final long limit;
    private int running;
    private long since = System.nanoTime();
    private boolean over;

    /**
     * Begins now.
     *
     * @param limit how long the server lets it be
     */
    IdleTimer(Duration limit) {
        this.limit = limit.toNanos();
    }

    /** A statement is sent. */
    synchronized void begins() {
        over |= left() <= 0;
        running++;
    }

    /** It is answered. */
    synchronized void ends() {
        running--;
        since = System.nanoTime();
    }

    /** How much longer nothing may be done: a quarter less than the server lets it be, for the way there and for whoever gives up. */
    synchronized Duration patience() {
        return Duration.ofNanos(left() - limit / 4);
    }

    /** Whether it went on for longer than the server lets it, at any time: then the transaction is gone, and by whose doing. */
    synchronized boolean isOver() {
        return over || left() <= 0;
    }

    private long left() {
        return running > 0 ? limit : limit - (System.nanoTime() - since);
    }
}
