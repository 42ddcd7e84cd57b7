// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.JsonText;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;

/** Writes JSON scalars in canonical form, so that equal values have equal text. */
final class Literals {

    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d+)?");

    /** The largest exponent that is written in plain notation. */
    private static final int PLAIN = 18;

    private Literals() {}

    /** Converts a string, number, boolean or null; throws {@link IllegalArgumentException} for any other value. */
    static String of(@Nullable Object value) {
        if (value == null || value instanceof Boolean) {
            return String.valueOf(value);
        }
        if (value instanceof CharSequence || value instanceof Character) {
            return quoted(value.toString());
        }
        if (isNumber(value) && NUMBER.matcher(value.toString()).matches()) {
            return number(value.toString());
        }
        throw new IllegalArgumentException("a filter can't compare with " + shown(value) + " ("
                + value.getClass().getName() + "): use text, a finite number, a boolean, or null");
    }

    /** Does not print collections, which may be huge or cyclic. */
    private static String shown(Object value) {
        return value instanceof Iterable<?> || value instanceof Map<?, ?>
                ? "a collection"
                : Texts.oneLine(value.toString(), 80);
    }

    private static boolean isNumber(Object value) {
        return value instanceof Integer
                || value instanceof Long
                || value instanceof Short
                || value instanceof Byte
                || value instanceof Double
                || value instanceof Float
                || value instanceof BigInteger
                || value instanceof BigDecimal;
    }

    /** Canonicalizes a JSON scalar; throws {@link IllegalArgumentException} for any other text. */
    static String canonical(String json) {
        try {
            return JsonText.read(json, parser -> {
                String form = read(parser);
                JsonText.require(parser.nextToken() == null, parser, "nothing more expected");
                return form;
            });
        } catch (CodecException malformed) {
            throw new IllegalArgumentException(
                    Texts.quoted(json) + " is neither JSON text nor a number, boolean or null", malformed);
        }
    }

    /** Returns the canonical form of the current token, which must be a scalar. */
    static String read(JsonParser json) {
        return switch (json.currentToken()) {
            case VALUE_STRING -> quoted(json.getString());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> number(json.getString());
            case VALUE_TRUE, VALUE_FALSE, VALUE_NULL -> json.getString();
            default -> throw JsonText.malformed(json, "text, a number, a boolean or null expected");
        };
    }

    /** Writes text as JSON. */
    static String quoted(String text) {
        if (!Names.storable(text)) {
            throw new IllegalArgumentException("a filter can't compare with text that holds the NUL character or half"
                    + " of a surrogate pair: PostgreSQL stores neither");
        }
        return JsonText.quoted(text);
    }

    /** Canonicalizes a number in linear time: no insignificant zeros, and an exponent only beyond {@link #PLAIN}. */
    private static String number(String json) {
        boolean negative = json.startsWith("-");
        int e = Math.max(json.indexOf('e'), json.indexOf('E'));
        String mantissa = json.substring(negative ? 1 : 0, e < 0 ? json.length() : e);
        int point = mantissa.indexOf('.');
        String digits = point < 0 ? mantissa : mantissa.substring(0, point) + mantissa.substring(point + 1);
        int begin = 0;
        while (begin < digits.length() && digits.charAt(begin) == '0') {
            begin++;
        }
        if (begin == digits.length()) {
            return "0";
        }
        int end = digits.length();
        while (digits.charAt(end - 1) == '0') {
            end--;
        }
        long exponent = (e < 0 ? 0 : exponent(json.substring(e + 1)))
                - (point < 0 ? 0 : mantissa.length() - point - 1)
                + (digits.length() - end);
        return (negative ? "-" : "") + written(digits.substring(begin, end), exponent);
    }

    private static String written(String digits, long exponent) {
        if (exponent >= 0 && exponent <= PLAIN) {
            return digits + "0".repeat((int) exponent);
        }
        if (exponent < 0 && exponent >= -PLAIN) {
            int before = digits.length() + (int) exponent;
            return before > 0
                    ? digits.substring(0, before) + "." + digits.substring(before)
                    : "0." + "0".repeat(-before) + digits;
        }
        return digits + "e" + exponent;
    }

    private static long exponent(String digits) {
        try {
            return new BigInteger(digits).longValueExact();
        } catch (ArithmeticException | NumberFormatException absurd) {
            throw new CodecException("it is not JSON: no number has the exponent " + Texts.oneLine(digits, 40), null);
        }
    }
}
