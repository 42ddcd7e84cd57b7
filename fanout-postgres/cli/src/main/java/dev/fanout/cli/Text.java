// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;

/** Formats values for a terminal. */
final class Text {

    private Text() {}

    /** Replaces control characters, bidirectional overrides and other invisible characters with JSON escapes. */
    static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(point -> {
            if (!isInvisible(point)) {
                escaped.appendCodePoint(point);
            } else if (point == '\n') {
                escaped.append("\\n");
            } else {
                for (char unit : Character.toChars(point)) {
                    escaped.append(String.format("\\u%04x", (int) unit));
                }
            }
        });
        return escaped.toString();
    }

    private static boolean isInvisible(int point) {
        int type = Character.getType(point);
        return type == Character.CONTROL
                || type == Character.FORMAT
                || type == Character.SURROGATE
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR;
    }

    /** Quotes a value as one word for bash or zsh. */
    static String shellWord(String value) {
        if (value.matches("[\\w@%+:,./-]+")) {
            return value;
        }
        if (value.codePoints().noneMatch(Text::isInvisible)) {
            return "'" + value.replace("'", "'\\''") + "'";
        }
        StringBuilder word = new StringBuilder("$'");
        for (byte unit : value.getBytes(UTF_8)) {
            boolean plain = unit >= ' ' && unit <= '~' && unit != '\'' && unit != '\\' && unit != '!';
            word.append(plain ? Character.toString(unit) : String.format("\\x%02x", unit));
        }
        return word.append('\'').toString();
    }

    /** Returns the option that selects a tenant, after a space; nothing for the default tenant. */
    static String tenantOption(String tenant) {
        return tenant.equals(EntityRef.DEFAULT_TENANT) ? "" : " --tenant=" + shellWord(tenant);
    }

    static String shorten(String text, int length) {
        return text.codePointCount(0, text.length()) <= length
                ? text
                : text.substring(0, text.offsetByCodePoints(0, length - 3)) + "...";
    }

    /** Returns the first line of a stored cause, which summarizes it, cut to a length. */
    static String summary(String cause, int length) {
        return shorten(cause.lines().findFirst().orElse(""), length);
    }

    /** Returns all lines of a stored cause: the first after the label, and the others aligned with it. */
    static List<String> labelled(String label, String cause) {
        return List.of((label + cause.replace("\n", "\n" + " ".repeat(label.length()))).split("\n"));
    }

    static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    static String time(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    static String count(long number, String singular, String plural) {
        return String.format(Locale.ROOT, "%,d %s", number, number == 1 ? singular : plural);
    }

    static String entities(long number) {
        return count(number, "entity", "entities");
    }

    static String events(long number) {
        return count(number, "event", "events");
    }
}
