// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Specifies when to run a worker's next step. A signal always runs it immediately.
 *
 * @param nanos the maximum wait; zero to run immediately, {@link Long#MAX_VALUE} to wait for a signal
 * @param idle whether the step did no work, and therefore is no evidence that the store is available
 */
public record NextStep(long nanos, boolean idle) {

    /** Runs the next step immediately. */
    public static final NextStep NOW = new NextStep(0, false);

    /** Waits for a signal. */
    public static final NextStep ON_SIGNAL = new NextStep(Long.MAX_VALUE, false);

    /** Runs the next step after a delay. */
    public static NextStep after(Duration delay) {
        return new NextStep(nanos(delay), false);
    }

    /** Runs the next step after a delay, and marks the current step as idle. */
    public static NextStep idleFor(Duration delay) {
        return new NextStep(nanos(delay), true);
    }

    /** Returns the earlier of the two, which is idle only if both are. */
    public NextStep orSooner(NextStep other) {
        return new NextStep(Math.min(nanos, other.nanos), idle && other.idle);
    }

    boolean onSignalOnly() {
        return nanos == Long.MAX_VALUE;
    }

    /** Saturates instead of overflowing, because a projection can request any delay. */
    private static long nanos(Duration delay) {
        return TimeUnit.NANOSECONDS.convert(delay);
    }
}
