// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.LongSupplier;

/**
 * A database clock that follows a monotonic time source and can be stepped forward or backward, as an operator or NTP
 * steps a server's clock. Steps do not affect the monotonic time that nodes measure. This class is thread-safe.
 */
public final class SteppingClock extends Clock {

    private final LongSupplier nanoTime;
    private final Instant start;
    private final long origin;
    private volatile Duration stepped = Duration.ZERO;

    private SteppingClock(LongSupplier nanoTime, Instant start) {
        this.nanoTime = nanoTime;
        this.start = start;
        this.origin = nanoTime.getAsLong();
    }

    /**
     * Creates a clock.
     *
     * @param nanoTime the monotonic time source, for example a platform's
     * @param start the initial time
     * @return the clock
     */
    public static SteppingClock over(LongSupplier nanoTime, Instant start) {
        return new SteppingClock(nanoTime, start);
    }

    /**
     * Steps the clock.
     *
     * @param by the amount to add; negative to step backward
     */
    public synchronized void step(Duration by) {
        stepped = stepped.plus(by);
    }

    @Override
    public Instant instant() {
        return start.plusNanos(nanoTime.getAsLong() - origin).plus(stepped);
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    /** Always throws {@link UnsupportedOperationException}, because the database clock is in UTC. */
    @Override
    public Clock withZone(ZoneId zone) {
        throw new UnsupportedOperationException("this clock is in UTC");
    }
}
