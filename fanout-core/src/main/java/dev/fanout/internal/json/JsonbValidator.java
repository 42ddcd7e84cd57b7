// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import dev.fanout.internal.text.JsonText;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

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
     * @throws CodecException if the text is not one JSON document, or a number exceeds the range of PostgreSQL's {@code numeric}
     */
    public static String asPrinted(String json, int limit) {
        return JsonText.read(json, parser -> print(parser, json, limit));
    }

    private static String print(JsonParser parser, String json, int limit) {
        StringBuilder out = new StringBuilder((int) Math.min(json.length() + json.length() / 8L, limit));
        while (parser.hasCurrentToken() && out.length() <= limit) {
            JsonToken token = parser.currentToken();
            boolean last = parser.streamReadContext().inRoot();
            String source = JsonText.takeSource(parser, json, limit);
            if (token == JsonToken.VALUE_NUMBER_FLOAT && source.length() <= limit && hasExponent(source)) {
                writeOut(source, out);
            } else {
                out.append(source);
            }
            if (last) {
                JsonText.require(!parser.hasCurrentToken(), parser, "nothing more expected");
            } else if (!token.isStructStart() && !parser.currentToken().isStructEnd()) {
                out.append(token == JsonToken.PROPERTY_NAME ? ": " : ", ");
            }
        }
        return out.toString();
    }

    private static boolean hasExponent(String number) {
        return number.indexOf('e') >= 0 || number.indexOf('E') >= 0;
    }

    private static void writeOut(String source, StringBuilder out) {
        Decimal number = Decimal.of(source);
        String refusal = number.refusal();
        if (refusal != null) {
            throw new CodecException("it holds " + refusal, null);
        }
        number.print(out);
    }

    /** Returns why the text can't be stored, or null if it can. */
    static @Nullable String checkText(String text) {
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            if (c == 0) {
                return "the NUL character (\\u0000), which PostgreSQL does not store";
            }
            if (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE) {
                return "half of a surrogate pair, which PostgreSQL does not store";
            }
            i += Character.charCount(c);
        }
        return null;
    }

    /**
     * Returns why the number can't be stored and read back, or null if it can.
     *
     * @param readable the maximum number of digits that the parser accepts
     */
    static @Nullable String checkNumber(String text, int readable) {
        if (text.length() <= Math.min(readable, DIGITS_AFTER_POINT) && !hasExponent(text)) {
            return null;
        }
        Decimal number = Decimal.of(text);
        String refusal = number.refusal();
        if (refusal == null && number.printedDigits() > readable) {
            return "a number that is stored with " + number.printedDigits() + " digits, of which " + readable
                    + " can be read back (StreamReadConstraints.maxNumberLength)";
        }
        return refusal;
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
            return Long.parseLong(digits);
        }
    }
}
