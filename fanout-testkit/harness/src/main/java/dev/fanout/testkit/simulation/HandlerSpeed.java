// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.time.Duration;
import java.util.Random;

/** Draws the time that a handler takes per event. It keeps a speed for some events, and then changes abruptly. */
final class HandlerSpeed {

    private static final long MILLISECOND = 1_000_000;

    private final Random random;
    private final long timeout;
    private long nanos;
    private int eventsLeft;
    private boolean reachedTimeout;

    HandlerSpeed(Random random, Duration handlerTimeout) {
        this.random = random;
        this.timeout = handlerTimeout.toNanos();
    }

    /** Makes the next events take a millisecond each. */
    void keepFast(int events) {
        nanos = MILLISECOND;
        eventsLeft = events;
    }

    /** Returns the nanoseconds for the next event. */
    long next() {
        if (eventsLeft == 0) {
            change();
        }
        eventsLeft--;
        return nanos;
    }

    private void change() {
        int choice = random.nextInt(10);
        if (choice < 3) {
            keep(between(1_000, 20 * MILLISECOND), 40);
        } else if (choice < 7) {
            keep(between(20 * MILLISECOND, 500 * MILLISECOND), 40);
        } else if (choice < 9 || reachedTimeout) {
            keep(between(500 * MILLISECOND, 15_000 * MILLISECOND), 3);
        } else {
            // Once per run, because the nodes' idle work during a minute costs as much as the rest of the run.
            reachedTimeout = true;
            long margin = between(MILLISECOND, 1_000 * MILLISECOND);
            keep(random.nextInt(4) == 0 ? timeout + margin : timeout - margin, 1);
        }
    }

    private void keep(long nanosPerEvent, int mostEvents) {
        nanos = nanosPerEvent;
        eventsLeft = 1 + random.nextInt(mostEvents);
    }

    /** Draws from a log-uniform distribution. */
    private long between(long least, long most) {
        return (long) (least * StrictMath.pow((double) most / least, random.nextDouble()));
    }
}
