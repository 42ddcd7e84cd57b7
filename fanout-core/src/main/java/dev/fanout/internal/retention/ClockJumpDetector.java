// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Detects jumps of the database clock by comparing it with this node's monotonic clock.
 *
 * <p>The first reading proves nothing. A reading that deviates from the expected time by more than {@link #TOLERANCE},
 * in either direction, is a jump. The clock is trusted again after it has run steadily for {@link #QUARANTINE}, which gives
 * an operator time to correct it.
 */
final class ClockJumpDetector {

    static final Duration TOLERANCE = Duration.ofMinutes(1);
    static final Duration QUARANTINE = Duration.ofHours(1);

    private @Nullable Instant last;
    private long lastNanos;
    private long jumpedAt;
    private boolean jumped;

    /** The classification of a reading. */
    enum Verdict {
        /** There is no earlier reading to compare with. */
        FIRST,
        /** The reading agrees with the previous one. */
        STEADY,
        /** The reading disagrees with the previous one. */
        JUMPED,
        /** The reading agrees with the previous one, but the clock jumped recently. */
        RECENTLY_JUMPED
    }

    /**
     * Records and classifies a reading.
     *
     * @param now the database time
     * @param nanos the monotonic time just before the reading
     */
    Verdict observe(Instant now, long nanos) {
        Instant before = last;
        long passed = nanos - lastNanos;
        last = now;
        lastNanos = nanos;
        if (before == null) {
            return Verdict.FIRST;
        }
        Duration off = Duration.between(before, now).minusNanos(passed).abs();
        if (off.compareTo(TOLERANCE) > 0) {
            jumped = true;
            jumpedAt = nanos;
            return Verdict.JUMPED;
        }
        if (jumped && nanos - jumpedAt < QUARANTINE.toNanos()) {
            return Verdict.RECENTLY_JUMPED;
        }
        jumped = false;
        return Verdict.STEADY;
    }
}
