// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import org.jspecify.annotations.Nullable;

/** Detects valid JSON that PostgreSQL's {@code jsonb} rejects or would change. */
public final class JsonbValidator {

    /** The limits of PostgreSQL's {@code numeric} type. */
    private static final int DIGITS_BEFORE_POINT = 131_072;

    private static final int DIGITS_AFTER_POINT = 16_383;

    /** Jackson's default limit, which one more digit would exceed. The largest double has 309 digits. */
    private static final int READABLE_DIGITS = 1_000;

    private JsonbValidator() {}

    /**
     * Fast path: returns true if no string in the document can be unstorable. NUL can occur only as an escape, and an
     * unpaired surrogate only as an escape or a surrogate character.
     */
    static boolean isTriviallyStorable(String json) {
        if (json.contains("\\u")) {
            return false;
        }
        for (int i = 0; i < json.length(); i++) {
            if (Character.isSurrogate(json.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Formats a document as PostgreSQL will print it, so that its size is known before it is sent. A number with an
     * exponent takes a few bytes to write, but up to 131,072 digits on every read. The result may keep duplicate
     * members and needless escapes that PostgreSQL drops, so it is never shorter than what is read back.
     * <p>A number with an exponent keeps a decimal point. PostgreSQL would store {@code 1.25E7} as {@code 12500000},
     * which a reader takes for an integer, but it preserves {@code 12500000.0}.
     *
     * @param json one JSON document that a codec has checked
     * @param limit the number of characters after which to stop
     * @return the document or, if it exceeds the limit, a prefix that is longer than the limit
     * @throws CodecException if a number exceeds the range of PostgreSQL's {@code numeric}
     */
    public static String asPrinted(String json, int limit) {
        StringBuilder out = new StringBuilder((int) Math.min(json.length() + json.length() / 8L, limit));
        int at = 0;
        while (at < json.length() && out.length() <= limit) {
            at = token(json, at, out, limit);
        }
        return out.toString();
    }

    private static int token(String json, int at, StringBuilder out, int limit) {
        char c = json.charAt(at);
        switch (c) {
            case ' ', '\t', '\n', '\r' -> {
                keepSeparatingSpace(out, json, at + 1);
            }
            case ',', ':' -> out.append(c).append(' ');
            case '"' -> {
                int end = endOfString(json, at);
                out.append(json, at, end - at > limit ? at + limit + 1 : end);
                return end;
            }
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> {
                int end = endOfNumber(json, at);
                if (end - at > limit) {
                    out.append(json, at, at + limit + 1);
                } else {
                    number(json, at, end, out);
                }
                return end;
            }
            default -> out.append(c);
        }
        return at + 1;
    }

    /**
     * Keeps white space between two values. A lenient codec may accept such invalid JSON, and dropping the space would
     * merge the values.
     */
    private static void keepSeparatingSpace(StringBuilder out, String json, int next) {
        boolean behindValue = !out.isEmpty() && "[{ ".indexOf(out.charAt(out.length() - 1)) < 0;
        if (behindValue && next < json.length() && " \t\n\r,:]}".indexOf(json.charAt(next)) < 0) {
            out.append(' ');
        }
    }

    private static int endOfString(String json, int quote) {
        int at = quote + 1;
        while (at < json.length() && json.charAt(at) != '"') {
            at += json.charAt(at) == '\\' ? 2 : 1;
        }
        return Math.min(at + 1, json.length());
    }

    private static int endOfNumber(String json, int begin) {
        int at = begin + 1;
        while (at < json.length() && "0123456789.eE+-".indexOf(json.charAt(at)) >= 0) {
            at++;
        }
        return at;
    }

    private static void number(String json, int begin, int end, StringBuilder out) {
        for (int i = begin; i < end; i++) {
            if ((json.charAt(i) | 0x20) == 'e') {
                Decimal number = Decimal.of(json.substring(begin, end));
                String refusal = number.refusal();
                if (refusal != null) {
                    throw new CodecException("it holds " + refusal, null);
                }
                number.print(out);
                return;
            }
        }
        out.append(json, begin, end);
    }

    /** Returns why the text can't be stored, or null if it can. */
    static @Nullable String checkText(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == 0) {
                return "the NUL character (\\u0000), which PostgreSQL does not store";
            }
            if (Character.isSurrogate(c)) {
                if (!pairAt(text, i)) {
                    return "half of a surrogate pair, which PostgreSQL does not store";
                }
                i++;
            }
        }
        return null;
    }

    /**
     * Returns why the number can't be stored and read back, or null if it can.
     *
     * @param readable the maximum number of digits that the parser accepts
     */
    static @Nullable String checkNumber(String text, int readable) {
        Decimal number = Decimal.of(text);
        String refusal = number.refusal();
        if (refusal == null && number.printedDigits() > readable) {
            return "a number that is stored with " + number.printedDigits() + " digits, of which " + readable
                    + " can be read back (StreamReadConstraints.maxNumberLength)";
        }
        return refusal;
    }

    private static boolean pairAt(String text, int i) {
        return Character.isHighSurrogate(text.charAt(i))
                && i + 1 < text.length()
                && Character.isLowSurrogate(text.charAt(i + 1));
    }

    /**
     * A parsed JSON number.
     *
     * @param digits the digits of the mantissa, without the decimal point
     * @param before the number of digits before the decimal point once the exponent is applied, including added zeros
     */
    private record Decimal(boolean negative, String digits, long before, boolean hasExponent) {

        static Decimal of(String text) {
            boolean negative = text.startsWith("-");
            int e = Math.max(text.indexOf('e'), text.indexOf('E'));
            String mantissa = text.substring(negative ? 1 : 0, e < 0 ? text.length() : e);
            long shift = e < 0 ? 0 : exponent(text.substring(e + 1));
            int point = mantissa.indexOf('.');
            return point < 0
                    ? new Decimal(negative, mantissa, mantissa.length() + shift, e >= 0)
                    : new Decimal(
                            negative,
                            mantissa.substring(0, point) + mantissa.substring(point + 1),
                            point + shift,
                            e >= 0);
        }

        @Nullable
        String refusal() {
            boolean fits = before <= DIGITS_BEFORE_POINT && behind() <= DIGITS_AFTER_POINT;
            return fits ? null : "a number beyond PostgreSQL's numeric";
        }

        /** Includes the leading zero of a fraction. */
        long printedDigits() {
            return Math.max(before, 1) + behind() + (needsPoint() ? 1 : 0);
        }

        private boolean needsPoint() {
            return hasExponent && behind() == 0 && before < READABLE_DIGITS;
        }

        void print(StringBuilder out) {
            int whole = Math.toIntExact(Math.max(before, 0));
            int given = Math.min(whole, digits.length());
            out.append(negative ? "-" : "");
            int begin = out.length();
            out.append(digits, significant(given), given);
            if (out.length() > begin) {
                out.append("0".repeat(whole - given));
            } else {
                out.append('0');
            }
            if (behind() > 0) {
                out.append('.')
                        .append("0".repeat(Math.toIntExact(Math.max(-before, 0))))
                        .append(digits, given, digits.length());
            } else if (needsPoint()) {
                out.append(".0");
            }
        }

        private int significant(int end) {
            int at = 0;
            while (at < end && digits.charAt(at) == '0') {
                at++;
            }
            return at;
        }

        private long behind() {
            return Math.max(digits.length() - before, 0);
        }

        private static long exponent(String digits) {
            if (digits.length() > 10) {
                return digits.startsWith("-") ? Integer.MIN_VALUE : Integer.MAX_VALUE;
            }
            try {
                return Long.parseLong(digits);
            } catch (NumberFormatException malformed) {
                throw new CodecException("it is not JSON: a number has a malformed exponent", null);
            }
        }
    }
}
