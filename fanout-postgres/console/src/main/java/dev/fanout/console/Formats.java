// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.internal.text.Units;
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

    /** Returns the values of the template {@code time}. */
    static Model time(Instant at) {
        Duration age = Duration.between(at, Instant.now());
        return time(at, age.toSeconds() < 1 ? "just now" : Units.duration(age) + " ago");
    }

    /** Returns the values of the template {@code time} for something that is scheduled. */
    static Model due(Instant at) {
        return time(at, Units.dueIn(Duration.between(Instant.now(), at)));
    }

    private static Model time(Instant at, String relative) {
        return new Model()
                .with("iso", at.truncatedTo(ChronoUnit.MILLIS).toString())
                .with("relative", relative);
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
}
