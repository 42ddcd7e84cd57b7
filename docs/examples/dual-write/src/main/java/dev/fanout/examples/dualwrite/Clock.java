// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The wall clock in microseconds. PostgreSQL, Redis and all JVMs of a run read the same one. */
final class Clock {

    private Clock() {}

    static long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    static long micros(Duration duration) {
        return duration.toNanos() / 1_000;
    }
}
