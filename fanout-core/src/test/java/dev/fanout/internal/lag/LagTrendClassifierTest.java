// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.LagLimits;
import dev.fanout.Status.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** One lag over virtual time, read every ten seconds, with the default limits: late after 30 seconds, stuck after a minute. */
class LagTrendClassifierTest {

    private static final int EVERY = 10;
    private static final Duration LATE = Duration.ofMinutes(5);

    private final LagTrendClassifier lagTrendClassifier = new LagTrendClassifier(LagLimits.defaults());
    private long second = Long.MAX_VALUE / 2_000_000_000;

    /** What is said of each change, in order, while events wait as told and the oldest is as late as told. */
    private List<State> changes(int seconds, LongUnaryOperator events, LongUnaryOperator late) {
        List<State> changes = new ArrayList<>();
        for (int at = 0; at < seconds; at += EVERY, second += EVERY) {
            State state = lagTrendClassifier.classify(
                    second * 1_000_000_000,
                    level(events.applyAsLong(at)),
                    Duration.ofSeconds(late.applyAsLong(at)),
                    false);
            if (changes.isEmpty() || changes.get(changes.size() - 1) != state) {
                changes.add(state);
            }
        }
        return changes;
    }

    private static LagTrendClassifier.Level level(long events) {
        return new LagTrendClassifier.Level(events, events, 0);
    }

    private List<State> deep(int seconds, LongUnaryOperator events) {
        return changes(seconds, events, at -> LATE.toSeconds());
    }

    @Test
    void a_reading_long_after_the_last_is_stuck_only_if_its_own_backlog_is_that_old() {
        assertThat(changes(10, at -> 0, at -> 0)).containsExactly(State.OK);
        second += 3600;
        assertThat(changes(10, at -> 100, at -> 31)).containsExactly(State.BURST);
        second += 3600;
        assertThat(changes(10, at -> 200, at -> 31)).containsExactly(State.BURST);
        second += 3600;
        assertThat(changes(10, at -> 200, at -> 3631)).containsExactly(State.STUCK);
    }

    @Test
    void many_events_that_are_not_late_are_no_matter() {
        assertThat(changes(3600, at -> 1_000_000 + at, at -> 20)).containsExactly(State.OK);
    }

    @Test
    void a_deep_lag_that_drains_is_a_burst_to_its_end() {
        assertThat(changes(3600, at -> 1_000_000 - at * 250, at -> at < 3500 ? 3600 : 0))
                .containsExactly(State.BURST, State.OK);
    }

    @Test
    void a_lag_that_does_not_drain_is_stuck_after_a_minute() {
        assertThat(deep(60, at -> 7)).containsExactly(State.BURST);
        assertThat(deep(3600, at -> 7)).containsExactly(State.STUCK);
    }

    @Test
    void a_lag_that_grows_is_stuck_though_it_falls_between_two_readings_now_and_then() {
        assertThat(deep(3600, at -> 10_000 + at * 50 + (at % 20 == 0 ? 900 : 0)))
                .containsExactly(State.BURST, State.STUCK);
    }

    @Test
    void a_lag_that_drains_is_a_burst_though_it_rises_between_two_readings_now_and_then() {
        assertThat(deep(3600, at -> 1_000_000 - at * 50 + (at % 20 == 0 ? 900 : 0)))
                .containsExactly(State.BURST);
    }

    @Test
    void a_second_wave_upon_the_first_is_not_stuck() {
        assertThat(deep(3600, at -> (at < 1800 ? 500_000 : 5_000_000) - at * 100))
                .containsExactly(State.BURST);
    }

    @Test
    void what_was_stuck_and_drains_is_a_burst_at_once_and_then_passes() {
        deep(600, at -> 100_000);
        assertThat(deep(30, at -> 90_000 - at * 1_000)).containsExactly(State.BURST);
        assertThat(changes(30, at -> 100, at -> 14)).containsExactly(State.OK);
    }

    @Test
    void a_lag_about_the_limit_does_not_go_to_and_fro() {
        assertThat(changes(3600, at -> 4_000 - at, at -> at % 20 == 0 ? 31 : 29))
                .containsExactly(State.BURST);
    }

    @Test
    void who_asks_often_hears_the_same() {
        for (int i = 0; i < 2_000; i++) {
            lagTrendClassifier.classify(second * 1_000_000_000 + i * 20_000_000L, level(7), LATE, false);
        }
        second += 40;
        assertThat(deep(20, at -> 7)).containsExactly(State.BURST);
        assertThat(deep(60, at -> 7)).containsExactly(State.STUCK);
    }
}
