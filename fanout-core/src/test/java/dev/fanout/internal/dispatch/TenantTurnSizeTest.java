// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TenantTurnSizeTest {

    private final TenantTurnSize turn = new TenantTurnSize();

    @Test
    void calls_shrink_when_a_handler_turns_slow_and_runs_out_of_time() {
        for (int i = 0; i < 12; i++) {
            turn.recordDuration(turn.size(), turn.size(), 1_000);
        }
        for (int i = 0; i < 20; i++) {
            turn.recordDuration(1, 1, 30_000_000);
        }

        turn.recordDuration(turn.size(), 7, 210_000_000);

        assertThat(turn.size()).isOne();
    }

    @Test
    void a_child_that_takes_its_time_for_each_event_gets_them_one_by_one() {
        calls(100, 0, 1_000);

        int several = 0;
        for (int i = 0; i < 100; i++) {
            several += turn.size() > 1 ? 1 : 0;
            calls(1, 0, 1_000);
        }
        assertThat(several).as("calls that try more").isBetween(1, 15);
    }

    @Test
    void one_that_takes_it_for_each_call_gets_as_many_as_do_not_double_that() {
        calls(20, 10_000, 50);

        assertThat(turn.size()).isBetween(100, 200);
    }

    @Test
    void nobody_waits_for_calls_that_are_over_in_no_time() {
        calls(20, 0, 10);

        assertThat(turn.size()).isBetween(5, 10);
    }

    @Test
    void a_call_that_happened_to_take_long_is_forgotten() {
        calls(20, 10_000, 50);
        turn.recordDuration(turn.size(), turn.size(), micros(3_000_000));
        assertThat(turn.size()).isLessThan(10);

        calls(30, 10_000, 50);
        assertThat(turn.size()).isBetween(100, 200);
    }

    @Test
    void nor_does_a_single_event_that_happened_to_take_long_decide_on_all_that_follow() {
        calls(20, 0, 1_000);
        turn.recordDuration(1, 1, micros(300_000));

        for (int i = 0; i < 20; i++) {
            assertThat(turn.size()).isLessThanOrEqualTo(2);
            calls(1, 0, 1_000);
        }
        turn.recordDuration(1, 1, micros(2_000));
        turn.recordDuration(1, 1, micros(4_000));
        turn.recordDuration(1, 1, micros(8_000));
        calls(40, 0, 1_000);
        assertThat(turn.size()).isLessThanOrEqualTo(2);
    }

    private void calls(int number, int call, int each) {
        for (int i = 0; i < number; i++) {
            turn.recordDuration(turn.size(), turn.size(), micros(call + turn.size() * each));
        }
    }

    private static long micros(int micros) {
        return Duration.ofNanos(1_000L * micros).toNanos();
    }
}
