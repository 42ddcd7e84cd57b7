// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.LongSupplier;

/** The database clock: virtual time plus an adjustable offset. */
final class DatabaseClock extends java.time.Clock {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final LongSupplier nanos;
    private Duration offset = Duration.ZERO;
    private Instant latest = START;

    DatabaseClock(LongSupplier nanos) {
        this.nanos = nanos;
    }

    @Override
    public Instant instant() {
        Instant now = START.plusNanos(nanos.getAsLong()).plus(offset);
        latest = now.isAfter(latest) ? now : latest;
        return now;
    }

    /**
     * Returns the latest time ever read. Records due by then may be delivered even if the clock has since stepped back.
     */
    Instant latest() {
        return latest;
    }

    void step(Duration by) {
        offset = offset.plus(by);
    }

    /** Advances the clock to the latest time ever read, if it is behind. */
    void catchUp() {
        Instant now = instant();
        if (now.isBefore(latest)) {
            step(Duration.between(now, latest));
        }
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public DatabaseClock withZone(ZoneId zone) {
        return this;
    }
}
