// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.HexFormat;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Makes application text safe to show in a message: one line, bounded length. */
final class Texts {

    private static final int QUOTED_LENGTH = 80;

    /** An entity with a generated id, in the form of {@link EntityRef#toString}. A command has the id as a word of its own. */
    private static final Pattern GENERATED_ENTITY = Pattern.compile(
            "(?:default/)?[\\w.$-]{1,200}/fanout-unordered-([0-9a-f]{8})[0-9a-f-]{28}(?: version 1\\b)?");

    private Texts() {}

    /** Names an event without an id by the start of its generated id, because its entity means nothing to a reader. */
    static String withoutGeneratedIds(String text) {
        return text.contains("/fanout-unordered-")
                ? GENERATED_ENTITY.matcher(text).replaceAll("unordered event $1")
                : text;
    }

    /** Quotes a rejected argument for an exception message. */
    static String quoted(@Nullable String text) {
        return text == null ? "null" : "'" + oneLine(text, QUOTED_LENGTH) + "'";
    }

    /** Escapes the text and, if it is too long, removes the middle: messages end with the remedy. */
    static String oneLine(String text, int maxLength) {
        return shortened(escaped(shortened(text, maxLength)), maxLength);
    }

    private static String shortened(String text, int maxLength) {
        if (text.length() <= maxLength) {
            return text;
        }
        int head = maxLength * 3 / 4;
        int tail = text.length() - (maxLength - head - 1);
        head -= Character.isHighSurrogate(text.charAt(head - 1)) ? 1 : 0;
        tail += Character.isLowSurrogate(text.charAt(tail)) ? 1 : 0;
        return text.substring(0, head) + "…" + text.substring(tail);
    }

    /** Replaces every character that is not printable with its Java escape. */
    static String escaped(String text) {
        if (isPrintable(text)) {
            return text;
        }
        StringBuilder out = new StringBuilder(text.length() + 16);
        text.codePoints().forEach(point -> {
            if (isPrintable(point)) {
                out.appendCodePoint(point);
            } else {
                out.append(escape((char) point));
            }
        });
        return out.toString();
    }

    private static String escape(char c) {
        return switch (c) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u" + HexFormat.of().toHexDigits(c);
        };
    }

    static boolean isPrintable(String text) {
        return allMatch(text, Texts::isPrintable);
    }

    /** Uses fixed ranges, so that a name is valid whatever Unicode version the JDK has. */
    private static boolean isPrintable(int point) {
        if (point < 0xA0) {
            return !Character.isISOControl(point);
        }
        boolean lineSeparator = point == 0x2028 || point == 0x2029;
        boolean bidiControl = point == 0x061C
                || point == 0x200E
                || point == 0x200F
                || (point >= 0x202A && point <= 0x202E)
                || (point >= 0x2066 && point <= 0x2069);
        boolean surrogate = point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
        return !lineSeparator && !bidiControl && !surrogate;
    }

    /** Tests every code point, and every unpaired surrogate. A plain loop, because every append checks three names. */
    static boolean allMatch(String text, IntPredicate test) {
        int at = 0;
        while (at < text.length()) {
            int point = text.codePointAt(at);
            if (!test.test(point)) {
                return false;
            }
            at += Character.charCount(point);
        }
        return true;
    }
}
