// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.HistoryPolicy;
import dev.fanout.Rate;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UnitsTest {

    @ParameterizedTest
    @CsvSource({
        "-PT5S, 0s, PT0S",
        "PT0.0009S, 0s, PT0S",
        "PT0.999S, 999ms, PT0.999S",
        "PT59.9S, 59s, PT59S",
        "PT5M, 5m, PT5M",
        "PT119.5S, 1m59s, PT119S",
        "PT1H59S, 1h, PT1H",
        "PT90M, 1h30m, PT90M",
        "P1D, 1d, P1D",
        "P400DT23H59M, 400d23h, P400DT23H"
    })
    void the_parser_reads_what_the_formatter_prints(Duration duration, String text, Duration rounded) {
        assertThat(Units.duration(duration)).isEqualTo(text);
        assertThat(Units.parseDuration(text)).contains(rounded);
    }

    @ParameterizedTest
    @CsvSource({"15min, PT15M", "1 h 30 min, PT90M", "1d0h, P1D", "1d1h1m1s1ms, P1DT1H1M1.001S", "P7D, P7D"})
    void policies_and_rates_have_the_same_syntax(String text, Duration duration) {
        assertThat(Units.parseDuration(text)).contains(duration);
        assertThat(HistoryPolicy.parse(text).window()).contains(duration);
        if (duration.compareTo(Duration.ofDays(1)) <= 0) {
            assertThat(Rate.parse("5/" + text).period()).isEqualTo(duration);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", " ", "7", "d", "1h30", "30m1h", "1h1h", "1.5h", "-1s", "1w", "1M", "P1M", "99999999999999d"})
    void other_text_is_no_duration(String text) {
        assertThat(Units.parseDuration(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "PT1S, 1s, 5/s",
        "PT10S, 10s, 5/10s",
        "PT90S, 90s, 5/90s",
        "PT1M, 1m, 5/min",
        "PT90M, 90m, 5/90min",
        "PT1H, 1h, 5/h",
        "PT11H, 11h, 5/11h",
        "P1D, 1d, 5/d",
        "PT36H, 36h,",
        "PT1.5S, 1500ms,"
    })
    void the_stored_forms_are_those_of_earlier_releases(Duration duration, String policy, String rate) {
        assertThat(HistoryPolicy.window(duration)).hasToString(policy).isEqualTo(HistoryPolicy.parse(policy));
        if (rate != null) {
            assertThat(new Rate(5, duration)).hasToString(rate).isEqualTo(Rate.parse(rate));
        }
    }

    @Test
    void a_size_has_a_binary_unit() {
        assertThat(Units.bytes(8_192)).isEqualTo("8 KiB");
        assertThat(Units.bytes(-3 << 19)).isEqualTo("-1.5 MiB");
        assertThat(Units.bytes(1L << 30)).isEqualTo("1.0 GiB");
    }
}
