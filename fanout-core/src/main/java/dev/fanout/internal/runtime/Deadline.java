// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;

/** A stretch of time on the platform's clock. */
public record Deadline(long begun, Duration length) {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /**
     * For how long the parts of what has failed as a whole are tried one by one: a second, or as long as it took to fail. Then what is
     * settled is written, a close is noticed, and the rest is tried together again.
     */
    public static Deadline forParts(long wholeBegun, long now) {
        return new Deadline(now, Duration.ofNanos(Math.max(SECOND, now - wholeBegun)));
    }

    public boolean isOver(long now) {
        return left(now).isZero();
    }

    public Duration left(long now) {
        Duration left = length.minusNanos(now - begun);
        return left.isNegative() ? Duration.ZERO : left;
    }
}
