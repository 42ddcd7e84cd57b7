// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Range checks for settings. */
final class Bounds {

    /** Longer than any useful setting, and short enough not to overflow in nanoseconds. */
    private static final Duration MAX_DURATION = Duration.ofDays(365);

    private Bounds() {}

    static Duration positive(String name, Duration value) {
        if (!Objects.requireNonNull(value, name).isPositive()) {
            throw new IllegalArgumentException(name + " " + value + ": use more than zero");
        }
        return atMostOneYear(name, value);
    }

    static Duration atMostOneYear(String name, Duration value) {
        if (value.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(name + " " + value + ": use at most " + MAX_DURATION.toDays() + " days");
        }
        return value;
    }

    static List<Duration> retryIntervals(String owner, List<Duration> intervals) {
        for (Duration interval : intervals) {
            if (interval.compareTo(Duration.ofMillis(1)) < 0 || interval.compareTo(MAX_DURATION) > 0) {
                throw new IllegalArgumentException(
                        owner + ": retry interval " + interval + "; use 1 ms to " + MAX_DURATION.toDays() + " days");
            }
        }
        return List.copyOf(intervals);
    }

    static int positive(String name, int value) {
        return Math.toIntExact(positive(name, (long) value));
    }

    static long positive(String name, long value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " " + value + ": use more than zero");
        }
        return value;
    }
}
