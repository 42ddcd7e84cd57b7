// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.TypeConversionException;

/** Checks the durations of the command line, and waits for them. */
final class Durations {

    /** The default timeout of a wait that only the operator ends. */
    static final Duration UNLIMITED = Duration.ofDays(365);

    /** A deadline in nanoseconds overflows after 292 years. */
    private static final Duration LONGEST = Duration.ofDays(36_500);

    private Durations() {}

    /** Parses an argument, in which a bare number means seconds. */
    static Duration parse(String text, Duration shortest) {
        return Units.parseDuration(text.matches("\\d+") ? text + "s" : text)
                .filter(duration -> duration.compareTo(shortest) >= 0 && duration.compareTo(LONGEST) <= 0)
                .orElseThrow(() -> new TypeConversionException("expected a duration from " + Units.duration(shortest)
                        + " to " + Units.duration(LONGEST) + ", such as 500ms, 30s, 5m, 2h or 1d12h"));
    }

    /** Waits, and returns false if the thread is interrupted. */
    static boolean pause(Duration duration) {
        try {
            return !new CountDownLatch(1).await(duration.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
