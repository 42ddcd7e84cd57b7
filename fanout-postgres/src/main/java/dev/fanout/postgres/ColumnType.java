// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.internal.audit.ContentDiff;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares an expected JSON value with the result of {@code to_jsonb} for a column. The two are equal if storing the expected
 * value gives the stored one.
 *
 * @param name the name in {@code pg_type}, with domains and arrays resolved to their base and element types
 * @param modifier the declared precision or length, as in {@code atttypmod}; -1 for none
 */
record ColumnType(String name, int modifier, boolean isArray) {

    private static final Set<String> TEMPORAL =
            Set.of("timestamptz", "timestamp", "date", "time", "timetz", "interval");

    boolean isSame(@Nullable Object expected, @Nullable Object stored) {
        if (expected == null || stored == null || expected.equals(stored)) {
            return Objects.equals(expected, stored);
        }
        if (isArray && expected instanceof List<?> left && stored instanceof List<?> right) {
            return left.size() == right.size()
                    && IntStream.range(0, left.size()).allMatch(i -> isSame(left.get(i), right.get(i)));
        }
        try {
            return isSameScalar(expected, stored);
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException notOfThisType) {
            return false;
        }
    }

    boolean isInteger() {
        return !isArray && name.matches("int[248]|numeric");
    }

    /** Returns whether projections commonly add or append to such a value. */
    boolean canAccumulate(@Nullable String value) {
        return isArray
                || isInteger()
                || name.matches("float[48]|money|interval")
                || (name.matches("jsonb?") && value != null && value.startsWith("["));
    }

    boolean isTextOrJson() {
        return name.matches("text|varchar|jsonb?");
    }

    boolean isTemporal() {
        return TEMPORAL.contains(name);
    }

    boolean isTimestamp() {
        return !isArray && name.startsWith("timestamp");
    }

    private boolean isSameScalar(Object expected, Object stored) {
        String left = expected.toString();
        String right = stored.toString();
        return switch (name) {
            case "text", "varchar" -> isTextOf(expected, right);
            case "bpchar" -> withoutPadding(left).equals(withoutPadding(right));
            case "int2", "int4", "int8", "numeric" ->
                scaled(new BigDecimal(left)).compareTo(new BigDecimal(right)) == 0;
            case "float4" ->
                Float.parseFloat(left) == Float.parseFloat(right)
                        || (float) Double.parseDouble(left) == Float.parseFloat(right);
            case "float8" -> Double.parseDouble(left) == Double.parseDouble(right);
            case "bool" -> left.matches(stored.equals(true) ? "(?i)t|true|y|yes|on|1" : "(?i)f|false|n|no|off|0");
            case "uuid" -> left.replace("-", "").equalsIgnoreCase(right.replace("-", ""));
            case "bytea" ->
                right.equalsIgnoreCase(
                        left.startsWith("\\x")
                                ? left
                                : "\\x"
                                        + HexFormat.of()
                                                .formatHex(Base64.getDecoder().decode(left)));
            case "inet", "cidr", "macaddr" -> withoutHostMask(left).equalsIgnoreCase(withoutHostMask(right));
            case "json", "jsonb" ->
                isSameJson(expected, stored)
                        || (expected instanceof String
                                && (stored instanceof Map || stored instanceof List)
                                && isSameJson(ContentDiff.value(left), stored));
            default -> isTemporal() && TemporalValues.isSame(this, expected, right);
        };
    }

    /** A string must match exactly, and a number in its scale too. Other values are stored as JSON. */
    private static boolean isTextOf(Object expected, String stored) {
        if (expected instanceof String || !stored.equals(stored.strip())) {
            return expected.equals(stored);
        }
        Object parsed = ContentDiff.value(stored);
        return expected instanceof Number ? expected.equals(parsed) : isSameJson(expected, parsed);
    }

    private static boolean isSameJson(@Nullable Object expected, @Nullable Object stored) {
        return ContentDiff.fieldsOfValues(expected, stored).isEmpty();
    }

    /** The modifier of a numeric is offset by 4, and has the signed scale in its lowest 11 bits. */
    private BigDecimal scaled(BigDecimal number) {
        int scale = (modifier - 4) << 21 >> 21;
        if (modifier < 0 || number.scale() <= scale) {
            return number;
        }
        // Rounding a number with a huge negative exponent would take minutes.
        return number.scale() - number.precision() > scale
                ? BigDecimal.ZERO
                : number.setScale(scale, RoundingMode.HALF_UP);
    }

    private static String withoutPadding(String text) {
        int end = text.length();
        while (end > 0 && text.charAt(end - 1) == ' ') {
            end--;
        }
        return text.substring(0, end);
    }

    private static String withoutHostMask(String address) {
        return address.replaceFirst(address.contains(":") ? "/128$" : "/32$", "");
    }
}
