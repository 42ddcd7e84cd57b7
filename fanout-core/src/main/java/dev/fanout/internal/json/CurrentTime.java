// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Date;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a value that a constructor has just read from the system clock, such as {@code LocalDate.now()}. The engine's
 * injected time cannot serve here, because the application's constructors do not use it.
 */
final class CurrentTime {

    private CurrentTime() {}

    /** Allows a difference of under a minute, or of under one unit for a coarser type such as a date. */
    @SuppressWarnings("JavaUtilDate") // java.sql.Date refuses toInstant()
    static boolean matches(@Nullable Object value) {
        if (value instanceof Date date) {
            return matches(Instant.ofEpochMilli(date.getTime()));
        }
        if (value instanceof Long epoch) {
            return matches(Instant.ofEpochMilli(epoch)) || matches(Instant.ofEpochMilli(epoch * 1000));
        }
        return value instanceof Temporal time
                && Stream.of(ChronoUnit.MINUTES, ChronoUnit.DAYS, ChronoUnit.MONTHS, ChronoUnit.YEARS)
                        .filter(time::isSupported)
                        .limit(1)
                        .anyMatch(unit -> time.until(ZonedDateTime.now(ZoneId.systemDefault()), unit) == 0
                                || time.until(ZonedDateTime.now(ZoneOffset.UTC), unit) == 0);
    }
}
