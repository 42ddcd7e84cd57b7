// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProgressBarTest {

    private final ByteArrayOutputStream shown = new ByteArrayOutputStream();

    @Test
    void in_a_terminal_it_is_one_line_that_is_written_over() {
        show(true, 0, 500, 1_000, 2_000);

        assertThat(text().lines().filter(line -> !line.isEmpty())).hasSize(4); // a carriage return ends a line, too
        assertThat(text()).containsOnlyOnce("\n").endsWith("\n").contains("100 % names: 2,000 of 2,000");
    }

    @Test
    void without_a_terminal_a_line_follows_every_two_seconds_and_at_the_end() {
        show(false, 0, 500, 1_900, 2_100, 2_300, 4_000, 4_050);

        assertThat(text().lines()).hasSize(3).last().asString().contains("100 % names: 4,050 of 4,050");
        assertThat(text()).doesNotContain("\r[");
    }

    /** It is what a rebuild writes to the log, too. */
    @Test
    void a_rebuild_is_told_in_one_line_by_done_total_rate_and_what_is_left() {
        Rebuild half = new Rebuild(
                "names",
                Rebuild.Form.IN_PLACE,
                Rebuild.State.FILLING,
                500_000,
                1_000_000,
                499_000,
                1,
                Optional.of("no such kind"),
                Duration.ofSeconds(10),
                Optional.empty(),
                3,
                List.of());
        assertThat(half)
                .hasToString("names: 500,000 of 1,000,000, 50,000/s, 10 s left, filling (in place), applied 499000,"
                        + " parked 1, ignored appends 3 (no such kind)");
    }

    /** Shows something that is through at the last of these moments. */
    private void show(boolean terminal, long... millis) {
        ProgressBar bar = new ProgressBar(new PrintStream(shown, true, StandardCharsets.UTF_8), terminal);
        long total = millis[millis.length - 1];
        for (long now : millis) {
            bar.accept(new Progress("names", now, total, Duration.ofMillis(now), now == total));
        }
        bar.accept(new Progress("names", total, total, Duration.ofMillis(total), true));
    }

    private String text() {
        return shown.toString(StandardCharsets.UTF_8);
    }
}
