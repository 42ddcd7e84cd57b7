// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number of events per period, for a {@linkplain RateLimits rate limit}. The events are spread evenly over the period:
 * 120 a minute means one every half second.
 *
 * @param events 1 to 1,000,000,000
 * @param period whole seconds, from one second to one day
 */
public record Rate(long events, Duration period) {

    private static final long MAX_EVENTS = 1_000_000_000;
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,10}) */ *(?:([a-z]+)|(.+))");

    /**
     * Checks the numbers.
     *
     * @throws IllegalArgumentException if one is out of range
     */
    public Rate {
        if (events < 1 || events > MAX_EVENTS) {
            throw new IllegalArgumentException(
                    "a rate of " + events + " events; use 1 to " + MAX_EVENTS + ", or pause the child to stop it");
        }
        if (Objects.requireNonNull(period, "period").toNanosPart() != 0
                || period.toSeconds() < 1
                || period.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(
                    "a rate with the period " + period + "; use whole seconds, from one second to one day");
        }
    }

    /**
     * Creates a rate per second.
     *
     * @param events at least 1
     * @return the rate
     */
    public static Rate perSecond(long events) {
        return new Rate(events, Duration.ofSeconds(1));
    }

    /**
     * Creates a rate per minute.
     *
     * @param events at least 1
     * @return the rate
     */
    public static Rate perMinute(long events) {
        return new Rate(events, Duration.ofMinutes(1));
    }

    /**
     * Creates a rate per hour.
     *
     * @param events at least 1
     * @return the rate
     */
    public static Rate perHour(long events) {
        return new Rate(events, Duration.ofHours(1));
    }

    /**
     * Parses a rate.
     *
     * @param text such as {@code 50/s}, {@code 100/min}, {@code 1000/h}, {@code 5000/d} or {@code 300/15min}
     * @return the rate
     * @throws IllegalArgumentException if the text is malformed, or a number is out of range
     */
    public static Rate parse(String text) {
        Matcher parts = TEXT.matcher(text.strip());
        Optional<Duration> period = parts.matches()
                ? Units.parseDuration(parts.group(2) != null ? "1" + parts.group(2) : parts.group(3))
                : Optional.empty();
        if (period.isEmpty()) {
            throw new IllegalArgumentException(
                    Texts.quoted(text) + " is not a rate such as 50/s, 100/min, 1000/h, 5000/d or 300/15min");
        }
        return new Rate(Long.parseLong(parts.group(1)), period.get());
    }

    /** {@return the number of events per second} */
    public double eventsPerSecond() {
        return (double) events / (double) period.toSeconds();
    }

    /** Returns the text that {@link #parse} reads. */
    @Override
    public String toString() {
        return events + "/" + Units.exactDuration(period).replace("m", "min").replaceFirst("^1(?=\\D)", "");
    }
}
