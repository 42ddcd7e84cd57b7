// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** Formats values for people. Pages are in English, whatever the server's locale. */
final class Formats {

    private Formats() {}

    static String number(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    static String count(long number, String singular, String plural) {
        return number(number) + " " + (number == 1 ? singular : plural);
    }

    static String entities(long number) {
        return count(number, "entity", "entities");
    }

    static String duration(Duration duration) {
        long seconds = duration.toSeconds();
        if (seconds < 1) {
            return Math.max(0, duration.toMillis()) + " ms";
        } else if (seconds < 120) {
            return seconds + " s";
        } else if (seconds < 7_200) {
            return duration.toMinutes() + " min";
        }
        return duration.toHours() < 48 ? duration.toHours() + " h" : number(duration.toDays()) + " days";
    }

    /** Returns the values of the template {@code time}. */
    static Model time(Instant at) {
        Duration age = Duration.between(at, Instant.now());
        return time(at, age.toSeconds() < 1 ? "just now" : duration(age) + " ago");
    }

    /** Returns the values of the template {@code time} for something that is scheduled. */
    static Model due(Instant at) {
        return time(at, dueIn(Duration.between(Instant.now(), at)));
    }

    private static Model time(Instant at, String relative) {
        return new Model()
                .with("iso", at.truncatedTo(ChronoUnit.MILLIS).toString())
                .with("relative", relative);
    }

    /** Rounds to the nearest unit, because a delay of two hours is already a little shorter when a page shows it. */
    static String dueIn(Duration wait) {
        if (wait.toSeconds() < 1) {
            return "now";
        } else if (wait.toSeconds() < 120) {
            return "in " + duration(wait);
        }
        ChronoUnit unit =
                wait.toMinutes() < 115 ? ChronoUnit.MINUTES : wait.toHours() < 48 ? ChronoUnit.HOURS : ChronoUnit.DAYS;
        return "in " + duration(wait.plus(unit.getDuration().dividedBy(2)).truncatedTo(unit));
    }

    /** Turns {@code CATCHING_UP} into {@code Catching up}. */
    static String label(Enum<?> constant) {
        String name = constant.name().replace('_', ' ');
        return name.charAt(0) + name.substring(1).toLowerCase(Locale.ROOT);
    }

    static String shortened(String text, int limit) {
        return text.length() <= limit
                ? text
                : text.substring(0, Character.isHighSurrogate(text.charAt(limit - 1)) ? limit - 1 : limit) + "…";
    }

    /** Escapes text for elements and quoted attributes, and shows characters that could hide or reorder other text. */
    static String html(String text) {
        StringBuilder html = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '&' -> html.append("&amp;");
                case '<' -> html.append("&lt;");
                case '>' -> html.append("&gt;");
                case '"' -> html.append("&quot;");
                case '\'' -> html.append("&#39;");
                case '\n', '\t' -> html.append(c);
                default -> {
                    boolean bidiControl = (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
                    if (bidiControl || Character.isISOControl(c)) {
                        html.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
                    } else {
                        html.append(c);
                    }
                }
            }
        }
        return html.toString();
    }

    static String bytes(long bytes) {
        if (Math.abs(bytes) < 1L << 20) {
            return bytes / 1024 + " KiB";
        }
        return Math.abs(bytes) < 1L << 30
                ? String.format(Locale.ROOT, "%.1f MiB", bytes / 0x1p20)
                : String.format(Locale.ROOT, "%.1f GiB", bytes / 0x1p30);
    }
}
