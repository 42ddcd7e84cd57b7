// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormatsTest {

    @ParameterizedTest
    @CsvSource({
        "-PT1H, now",
        "PT0.4S, now",
        "PT45S, in 45s",
        "PT9M59S, in 10m",
        "PT90M, in 1h30m",
        "PT1H59M59S, in 2h",
        "PT2H55M, in 3h",
        "PT71H59M, in 3d"
    })
    void a_wait_is_rounded_to_the_nearest_unit(Duration wait, String text) {
        assertThat(Units.dueIn(wait)).isEqualTo(text);
    }

    @Test
    void a_failure_is_never_in_the_future_if_the_database_clock_is_ahead() {
        assertThat(Formats.time(Instant.now().plusSeconds(60)).get("relative")).isEqualTo("just now");
    }
}
