// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;

/** The due times of a cron expression, which is null if the schedule is switched off. */
record CronTimes(@Nullable CronExpression cron, boolean everyHour, ZoneId zone) {

    static CronTimes parse(String text, ZoneId zone) {
        String expression = text.strip();
        boolean everyHour = expression.matches("(?i)@hourly|\\S+ +\\S+ +((\\*|0-23)(/1)?|0/1) .*");
        return new CronTimes(expression.equals("-") ? null : CronExpression.parse(expression), everyHour, zone);
    }

    /**
     * Returns the first due time after an instant. Spring would drop a fixed hour that daylight saving skips, and double one that it
     * repeats, so such an expression is evaluated in local time. {@code atZone} then moves a skipped time forward by the gap, which is
     * at most two hours, and selects the first of two equal times.
     */
    Optional<Instant> next(Instant after) {
        CronExpression expression = cron;
        if (expression == null) {
            return Optional.empty();
        }
        if (everyHour) {
            return Optional.ofNullable(expression.next(after.atZone(zone))).map(ZonedDateTime::toInstant);
        }
        LocalDateTime first =
                expression.next(LocalDateTime.ofInstant(after, zone).minusHours(2));
        return Stream.iterate(first, Objects::nonNull, expression::next)
                .map(local -> local.atZone(zone).toInstant())
                .filter(after::isBefore)
                .findFirst();
    }
}
