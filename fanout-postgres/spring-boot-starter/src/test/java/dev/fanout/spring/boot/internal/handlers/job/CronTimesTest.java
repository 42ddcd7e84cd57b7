// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronTimesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 30 2 * * *   | Europe/Berlin    | 2027-03-27T12:00:00Z | 03-28T01:30 03-29T00:30
            0 30 2 * * *   | Europe/Berlin    | 2027-03-28T01:10:00Z | 03-28T01:30 03-29T00:30
            0 30 2,3 * * * | Europe/Berlin    | 2027-03-27T12:00:00Z | 03-28T01:30 03-29T00:30
            @daily         | America/Santiago | 2025-09-06T12:00:00Z | 09-07T04:00 09-08T03:00
            """)
    void a_fixed_time_that_daylight_saving_skips_runs_once(String cron, ZoneId zone, Instant after, String expected) {
        assertTimes(cron, zone, after, expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 30 2 * * *  | Europe/Berlin | 2027-10-30T12:00:00Z | 10-31T00:30 11-01T01:30
            0 30 2 * * *  | Europe/Berlin | 2027-10-31T01:10:00Z | 11-01T01:30
            0 0 */2 * * * | Europe/Berlin | 2027-10-30T23:00:00Z | 10-31T00:00 10-31T03:00
            """)
    void a_fixed_time_that_daylight_saving_repeats_runs_once(String cron, ZoneId zone, Instant after, String expected) {
        assertTimes(cron, zone, after, expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 30 * * * * | Europe/Berlin | 2027-03-28T00:00:00Z | 03-28T00:30 03-28T01:30 03-28T02:30
            0 30 * * * * | Europe/Berlin | 2027-10-31T00:00:00Z | 10-31T00:30 10-31T01:30 10-31T02:30
            @hourly      | Europe/Berlin | 2027-10-30T23:30:00Z | 10-31T00:00 10-31T01:00 10-31T02:00
            """)
    void an_hourly_expression_keeps_its_period(String cron, ZoneId zone, Instant after, String expected) {
        assertTimes(cron, zone, after, expected);
    }

    @Test
    void the_letter_l_is_the_last_day_of_a_month_and_the_first_day_of_a_week_is_monday() {
        Instant sunday = Instant.parse("2027-01-10T00:00:00Z");
        assertTimes("0 0 6 L * *", ZoneId.of("UTC"), sunday, "01-31T06:00 02-28T06:00");
        assertTimes("0 0 6 ? * 1", ZoneId.of("UTC"), sunday, "01-11T06:00 01-18T06:00");
    }

    @Test
    void a_dash_and_an_impossible_date_have_no_due_time() {
        assertThat(List.of("-", "0 0 0 30 2 *"))
                .allMatch(cron -> CronTimes.parse(cron, ZoneId.of("UTC"))
                        .next(Instant.EPOCH)
                        .isEmpty());
    }

    private static void assertTimes(String cron, ZoneId zone, Instant after, String expected) {
        CronTimes times = CronTimes.parse(cron, zone);
        List<String> wanted = List.of(expected.split(" "));
        assertThat(Stream.iterate(after, time -> times.next(time).orElseThrow())
                        .skip(1)
                        .limit(wanted.size())
                        .map(time -> time.toString().substring(5, 16)))
                .containsExactlyElementsOf(wanted);
    }
}
