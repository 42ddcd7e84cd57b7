// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Objects;

/** Range checks for settings. */
final class Bounds {

    /** Longer than any useful setting, and short enough not to overflow in nanoseconds. */
    private static final Duration LONGEST = Duration.ofDays(365);

    private Bounds() {}

    static Duration positive(String name, Duration value) {
        if (Objects.requireNonNull(value, name).isNegative() || value.isZero()) {
            throw new IllegalArgumentException(name + " " + value + ": use more than zero");
        }
        return notEndless(name, value);
    }

    static Duration notEndless(String name, Duration value) {
        if (value.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(name + " " + value + ": use at most " + LONGEST.toDays() + " days");
        }
        return value;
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
