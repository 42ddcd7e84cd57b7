// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.text;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats durations, and formats sizes, for all modules. The parser reads every duration that this class prints. */
public final class Units {

    private static final String[] SYMBOLS = {"d", "h", "m", "s", "ms"};
    private static final long[] MILLIS = {86_400_000, 3_600_000, 60_000, 1_000, 1};
    private static final int SECONDS = 3;

    /** Has one group for each symbol. Thirteen digits cannot overflow a duration. */
    private static final Pattern DURATION =
            Pattern.compile("(?=\\d)(?:#d)?(?:#h)?(?:#m(?:in)?)?(?:#s)?(?:#ms)?".replace("#", " *(\\d{1,13}) *"));

    private Units() {}

    /** Parses a duration such as {@code 500ms}, {@code 15min}, {@code 1d2h} or {@code P7D}. Returns empty for other text. */
    public static Optional<Duration> parseDuration(String text) {
        Matcher amounts = DURATION.matcher(text);
        if (!amounts.matches()) {
            try {
                return Optional.of(Duration.parse(text));
            } catch (DateTimeParseException invalid) {
                return Optional.empty();
            }
        }
        Duration sum = Duration.ZERO;
        for (int unit = 0; unit < MILLIS.length; unit++) {
            String amount = amounts.group(unit + 1);
            if (amount != null) {
                sum = sum.plus(Duration.ofMillis(MILLIS[unit]).multipliedBy(Long.parseLong(amount)));
            }
        }
        return Optional.of(sum);
    }

    /** Rounds down to two adjacent units, as in {@code 1d2h}, {@code 5m} or {@code 30s}. A negative duration is {@code 0s}. */
    public static String duration(Duration duration) {
        for (int unit = 0; unit < MILLIS.length; unit++) {
            long amount = duration.dividedBy(Duration.ofMillis(MILLIS[unit]));
            if (amount > 0) {
                long rest = unit < SECONDS
                        ? duration.dividedBy(Duration.ofMillis(MILLIS[unit + 1])) % (MILLIS[unit] / MILLIS[unit + 1])
                        : 0;
                return amount + SYMBOLS[unit] + (rest == 0 ? "" : rest + SYMBOLS[unit + 1]);
            }
        }
        return "0s";
    }

    /** Returns {@code now} or a phrase such as {@code in 2h}. Rounds, because a wait is already shorter when it is shown. */
    public static String dueIn(Duration wait) {
        ChronoUnit unit = wait.toSeconds() < 120
                ? ChronoUnit.SECONDS
                : wait.toMinutes() < 115 ? ChronoUnit.MINUTES : ChronoUnit.HOURS;
        Duration rounded = wait.plus(unit.getDuration().dividedBy(2)).truncatedTo(unit);
        return rounded.toSeconds() < 1 ? "now" : "in " + duration(rounded);
    }

    /**
     * Uses the largest unit that divides the duration, as in {@code 90m}. History policies and rates are stored in this form,
     * so it MUST NOT change.
     */
    public static String exactDuration(Duration duration) {
        int unit = 0;
        while (duration.toMillis() % MILLIS[unit] != 0) {
            unit++;
        }
        return duration.toMillis() / MILLIS[unit] + SYMBOLS[unit];
    }

    /** Formats a size, or a change of size, in KiB, MiB or GiB. */
    public static String bytes(long bytes) {
        if (Math.abs(bytes) < 1L << 20) {
            return bytes / 1024 + " KiB";
        }
        return Math.abs(bytes) < 1L << 30
                ? String.format(Locale.ROOT, "%.1f MiB", bytes / 0x1p20)
                : String.format(Locale.ROOT, "%.1f GiB", bytes / 0x1p30);
    }
}
