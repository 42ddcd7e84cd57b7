// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares dates, times and intervals in the notations of JSON libraries with those of PostgreSQL. */
final class TemporalValues {

    private static final String UTC_SUFFIX = "+00:00";
    private static final Pattern TIMESTAMP =
            Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)(?:[T ]([\\d:.]+) ?(Z|[+-][\\d:]+)?(?:\\[.+])?)?");
    private static final Pattern TIME = Pattern.compile("([\\d:.]+)(Z|[+-][\\d:]+)");
    private static final Pattern INTERVAL_PART =
            Pattern.compile("\\G *(?:([+-]?)(\\d+):(\\d+)(?::([\\d.]+))?|T?([+-]?[\\d.]+) ?([YMWDHS]|[a-z]+))");
    private static final long DAY = 86_400;

    private TemporalValues() {}

    /** Throws an unchecked exception if a value is not of the type. */
    static boolean isSame(ColumnType type, Object expected, String stored) {
        String text = expected instanceof List<?> parts ? isoText(type, parts) : expected.toString();
        return switch (type.name()) {
            case "time" ->
                fits(type, Duration.between(time(stored), time(text)).minusDays(stored.startsWith("24") ? 1 : 0));
            case "timetz" -> fits(type, Duration.between(offsetTime(stored), offsetTime(text)));
            case "interval" ->
                fits(
                        type,
                        (expected instanceof BigDecimal number ? seconds(number) : interval(text))
                                .minus(interval(stored)));
            default ->
                isSameUtcText(text, stored)
                        || isSameTimestamp(type, expected instanceof BigDecimal ? expected : text, stored);
        };
    }

    /** The usual case, an {@code Instant} in a timestamptz, needs no parsing. */
    private static boolean isSameUtcText(String expected, String stored) {
        int length = expected.length() - 1;
        return expected.endsWith("Z")
                && stored.endsWith(UTC_SUFFIX)
                && stored.length() == length + UTC_SUFFIX.length()
                && stored.regionMatches(0, expected, 0, length);
    }

    private static boolean isSameTimestamp(ColumnType type, Object expected, String stored) {
        Matcher parts = match(TIMESTAMP, stored);
        LocalDateTime actual = local(parts)
                .minusSeconds(
                        parts.group(3) == null
                                ? 0
                                : ZoneOffset.of(parts.group(3)).getTotalSeconds());
        return readings(expected, type.name().equals("timestamptz"))
                .anyMatch(reading -> type.name().equals("date")
                        ? reading.toLocalDate().equals(actual.toLocalDate())
                        : fits(type, Duration.between(actual, reading)));
    }

    /**
     * Returns what a column can show, in a session in UTC, for a value. If only one of the two has an offset, the writer chose
     * the zone: UTC, the value's own, or the JVM's, which the driver uses. A number is epoch seconds or milliseconds.
     */
    private static Stream<LocalDateTime> readings(Object value, boolean columnHasZone) {
        if (value instanceof BigDecimal number) {
            return Stream.of(number, number.scaleByPowerOfTen(-3))
                    .map(epoch -> Instant.EPOCH.plus(seconds(epoch)))
                    .flatMap(instant -> inZones(instant, ZoneOffset.UTC, columnHasZone));
        }
        Matcher parts = match(TIMESTAMP, value.toString());
        LocalDateTime local = local(parts);
        if (parts.group(3) != null) {
            ZoneOffset offset = ZoneOffset.of(parts.group(3));
            return inZones(local.toInstant(offset), offset, columnHasZone);
        }
        return columnHasZone
                ? Stream.of(
                        local,
                        LocalDateTime.ofInstant(
                                local.atZone(ZoneId.systemDefault()).toInstant(), ZoneOffset.UTC))
                : Stream.of(local);
    }

    private static Stream<LocalDateTime> inZones(Instant instant, ZoneOffset own, boolean columnHasZone) {
        Stream<ZoneId> zones =
                columnHasZone ? Stream.of(ZoneOffset.UTC) : Stream.of(ZoneOffset.UTC, own, ZoneId.systemDefault());
        return zones.map(zone -> LocalDateTime.ofInstant(instant, zone));
    }

    /** Returns whether rounding or truncation to the column's precision explains the expected minus the stored value. */
    private static boolean fits(ColumnType type, Duration difference) {
        long unit = (long) Math.pow(10, 9 - Math.min(6, type.modifier() & 0xffff));
        // The driver rounds to microseconds before the server rounds to the column.
        long roundedUp = unit / 2 + (unit > 1_000 ? 500 : 0);
        return difference.compareTo(Duration.ofNanos(-roundedUp)) >= 0
                && difference.compareTo(Duration.ofNanos(unit)) < 0;
    }

    /** Converts Jackson's array notation, such as [2020, 1, 31, 10, 30]. */
    private static String isoText(ColumnType type, List<?> parts) {
        int[] values = IntStream.range(0, 7)
                .map(i -> i < parts.size() ? Integer.parseInt(String.valueOf(parts.get(i))) : 0)
                .toArray();
        return type.name().equals("time")
                ? LocalTime.of(values[0], values[1], values[2], values[3]).toString()
                : LocalDateTime.of(values[0], values[1], values[2], values[3], values[4], values[5], values[6])
                        .toString();
    }

    private static LocalDateTime local(Matcher timestamp) {
        return LocalDate.parse(timestamp.group(1))
                .atTime(timestamp.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(timestamp.group(2)));
    }

    private static LocalTime time(String text) {
        return text.equals("24:00:00") ? LocalTime.MIDNIGHT : LocalTime.parse(text);
    }

    private static OffsetTime offsetTime(String text) {
        Matcher parts = match(TIME, text);
        return LocalTime.parse(parts.group(1)).atOffset(ZoneOffset.of(parts.group(2)));
    }

    /** Reads ISO 8601 or PostgreSQL's notation. As in PostgreSQL's comparison, a month has 30 days and a day 24 hours. */
    private static Duration interval(String text) {
        String parts = text.startsWith("P") ? text.substring(1) : text;
        Matcher part = INTERVAL_PART.matcher(parts);
        Duration sum = Duration.ZERO;
        int end = 0;
        while (part.find()) {
            end = part.end();
            sum = sum.plus(
                    part.group(2) != null
                            ? Duration.parse(part.group(1) + "PT" + part.group(2) + "H" + part.group(3) + "M"
                                    + Objects.toString(part.group(4), "0") + "S")
                            : seconds(new BigDecimal(part.group(5)))
                                    .multipliedBy(secondsPer(part.group(6), parts.lastIndexOf('T', end - 1) >= 0)));
        }
        if (end == 0 || end < parts.length()) {
            throw new DateTimeException("not an interval");
        }
        return sum;
    }

    private static long secondsPer(String unit, boolean inTimePart) {
        return switch (unit) {
            case "Y", "year", "years" -> 360 * DAY;
            case "M" -> inTimePart ? 60 : 30 * DAY;
            case "mon", "mons", "month", "months" -> 30 * DAY;
            case "W", "week", "weeks" -> 7 * DAY;
            case "D", "d", "day", "days" -> DAY;
            case "H", "h", "hour", "hours" -> 3_600;
            case "m", "min", "mins", "minute", "minutes" -> 60;
            case "S", "s", "sec", "secs", "second", "seconds" -> 1;
            default -> throw new DateTimeException("not a unit of an interval");
        };
    }

    private static Duration seconds(BigDecimal number) {
        if (Math.abs((long) number.scale()) > 30) {
            throw new DateTimeException("out of range");
        }
        return Duration.ofSeconds(
                number.toBigInteger().longValueExact(),
                number.remainder(BigDecimal.ONE).movePointRight(9).longValue());
    }

    private static Matcher match(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        if (!matcher.matches()) {
            throw new DateTimeException("not a date or time");
        }
        return matcher;
    }
}
