// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.fanout.Settings;
import dev.fanout.WakeMode;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox.Publication;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class PollSchedulerTest {

    private static final long LATE = Duration.ofMinutes(1).toNanos();
    private static final Publication NOTHING_RUNS = new Publication(List.of(), Long.MAX_VALUE, 0);

    private final Lane lane = new Lane();
    private long transaction;
    private long now = 2 * LATE;
    private PollScheduler relay = new PollScheduler(Settings.defaults(), lane, 0, 0);

    @ParameterizedTest(name = "{0} append(s), the lock with a dead node: {1}")
    @CsvSource({"1, false", "2, false", "3, false", "1, true", "2, true"})
    @Tag("long")
    void the_relay_never_sleeps_on_a_committed_row_whatever_the_interleaving(int appends, boolean deadNodeHolds) {
        assertThat(Interleavings.walk(() -> new WakeWorld(appends, deadNodeHolds, WakeWorld.Broken.NOTHING))
                        .violation())
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NOTHING")
    void without_any_one_safeguard_a_row_is_slept_on(WakeWorld.Broken broken) {
        boolean deadNodeHolds = broken == WakeWorld.Broken.HOLD_NOT_OURS;

        assertThat(IntStream.rangeClosed(1, 3)
                        .mapToObj(n -> Interleavings.walk(() -> new WakeWorld(n, deadNodeHolds, broken)))
                        .anyMatch(walk -> walk.violation().isPresent()))
                .as("%s is noticed", broken)
                .isTrue();
    }

    @Test
    void it_sleeps_once_all_who_saw_it_awake_have_ended() {
        fallAsleep();

        assertThat(lane.held).isFalse();
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.ASLEEP);
    }

    @Test
    void a_transaction_that_saw_it_awake_and_runs_on_keeps_it_drowsy() {
        lane.free = true;
        relay.afterEmptyPoll(NOTHING_RUNS, LATE, false);
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.DROWSY);

        relay.afterEmptyPoll(new Publication(List.of(), Lane.HORIZON - 1, 0), LATE, false);
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.DROWSY);
        relay.afterEmptyPoll(new Publication(List.of(), Lane.HORIZON, 0), LATE, false);
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.ASLEEP);
    }

    @Test
    void it_never_sleeps_without_having_held_the_lane() {
        for (int look = 0; look < 100; look++) {
            relay.afterEmptyPoll(NOTHING_RUNS, LATE, false);
        }

        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.AWAKE);
        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, LATE, false))
                .isEqualTo(NextStep.after(Settings.defaults().pollInterval()));
    }

    @Test
    void a_lone_append_does_not_take_the_lane() {
        fallAsleep();

        relay.afterRows(1, 0, false, 2 * LATE, 2 * LATE);

        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.ASLEEP);
        assertThat(lane.held).isFalse();
    }

    @ParameterizedTest(name = "{0} commits a second of {1} row(s), {2} microseconds each: {3}")
    @CsvSource({
        "50, 1, 1000, ASLEEP",
        "50, 100, 1000, ASLEEP",
        "100, 1, 1000, ASLEEP",
        "400, 1, 800, AWAKE",
        "50, 1, 5000, AWAKE",
        "1000, 1, 0, AWAKE"
    })
    void the_share_of_time_spent_publishing_decides_whether_it_wakes(
            int rate, int rows, int micros, PollScheduler.PollState expected) {
        fallAsleep();

        publishForASecond(rate, rows, micros);

        assertThat(relay.pollState()).isEqualTo(expected);
        assertThat(lane.held).isEqualTo(expected == PollScheduler.PollState.AWAKE);
    }

    @Test
    void one_slow_publication_does_not_wake_it() {
        fallAsleep();
        publishForASecond(50, 1, 1000);

        relay.afterRows(1, 0, false, now, now + Duration.ofMillis(500).toNanos());

        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.ASLEEP);
    }

    @ParameterizedTest(name = "{0} commits a second, {1} microseconds each: a pause of {2} ms")
    @CsvSource({
        "200, 1200, 5",
        "400, 100, 5",
        "400, 800, 5",
        "800, 800, 6.25",
        "1200, 500, 14",
        "5000, 100, 25",
        "400, 5000, 5",
        "100, 20000, 5"
    })
    void a_busy_relay_pauses_for_5_ms_and_longer_near_saturation(int rate, int micros, double millis) {
        publishForASecond(rate, 1, micros);

        assertThat(publishForASecond(rate, 1, micros).nanos() / 1e6).isCloseTo(millis, withinPercentage(5));
        assertThat(relay.mode(now)).isEqualTo(RelaySignals.Mode.BUSY);
    }

    @Test
    void large_transactions_at_a_moderate_rate_do_not_count_as_saturation() {
        assertThat(publishForASecond(400, 20, 800)).isEqualTo(NextStep.after(PollScheduler.BUSY_PAUSE));
    }

    @ParameterizedTest(name = "{0} commits a second: a pause of {1} ms")
    @CsvSource({"400, 1.5", "5000, 8"})
    void the_pause_is_short_while_a_caller_waits_for_a_child_stream(int rate, double millis) {
        relay.setLingerSuspended(true);

        assertThat(publishForASecond(rate, 1, 800).nanos() / 1e6).isCloseTo(millis, withinPercentage(5));
    }

    @ParameterizedTest
    @CsvSource({"50, 50", "50, 5000", "3, 5000"})
    void a_linger_replaces_the_pause_at_any_load_and_holds_the_wake_lock(int millis, int rate) {
        Duration linger = Duration.ofMillis(millis);
        relay = new PollScheduler(Settings.defaults().relayLinger(linger), lane, 0, 0);
        fallAsleep();

        assertThat(publishForASecond(rate, 1, 100)).isEqualTo(NextStep.after(linger));
        assertThat(lane.held).isTrue();
    }

    @Test
    void it_stays_awake_at_a_load_that_would_not_wake_it_and_releases_the_lock_below_that() {
        fallAsleep();
        publishForASecond(400, 1, 1000);

        publishForASecond(180, 1, 1000);
        relay.afterEmptyPoll(NOTHING_RUNS, now, false);
        assertThat(lane.held).isTrue();

        publishForASecond(50, 1, 500);
        relay.afterEmptyPoll(NOTHING_RUNS, now, false);
        assertThat(lane.held).isFalse();
    }

    @Test
    void after_a_busy_period_it_polls_for_the_configured_time() {
        relay = new PollScheduler(Settings.defaults().awakeFor(Duration.ofSeconds(5)), lane, 0, 0);
        fallAsleep();
        publishForASecond(400, 1, 1000);

        relay.afterEmptyPoll(NOTHING_RUNS, now + Duration.ofSeconds(4).toNanos(), false);
        assertThat(lane.held).isTrue();
        relay.afterEmptyPoll(NOTHING_RUNS, now + Duration.ofSeconds(6).toNanos(), false);
        assertThat(lane.held).isFalse();
    }

    @Test
    void if_appends_never_notify_it_polls_while_rows_arrive() {
        relay = new PollScheduler(Settings.defaults().wakeMode(WakeMode.NEVER), lane, 0, 0);
        fallAsleep();

        publishForASecond(20, 1, 500);

        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, now, false).nanos())
                .isBetween(1L, PollScheduler.LONGEST_PAUSE.toNanos());
    }

    @Test
    void after_a_missed_notification_it_polls_while_rows_arrive() {
        fallAsleep();

        relay.missedNotification();
        publishForASecond(20, 1, 500);

        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, now, false).nanos())
                .isBetween(1L, PollScheduler.LONGEST_PAUSE.toNanos());
    }

    @Test
    void a_full_slab_is_followed_by_a_look_at_once() {
        fallAsleep();

        assertThat(relay.afterRows(4, 0, true, 2 * LATE, 2 * LATE)).isEqualTo(NextStep.NOW);
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.AWAKE);
    }

    @Test
    void while_a_local_commit_is_expected_it_polls_at_the_hint_interval_in_every_state() {
        lane.free = true;
        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, 0, true)).isEqualTo(NextStep.after(PollScheduler.HINT_POLL));
        relay.afterEmptyPoll(NOTHING_RUNS, LATE, false);
        Publication oneRuns = new Publication(List.of(), 1, 0);
        assertThat(relay.afterEmptyPoll(oneRuns, LATE, true)).isEqualTo(NextStep.after(PollScheduler.HINT_POLL));
        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, LATE, true)).isEqualTo(NextStep.after(PollScheduler.HINT_POLL));
        assertThat(relay.pollState()).isEqualTo(PollScheduler.PollState.ASLEEP);
        assertThat(relay.afterEmptyPoll(NOTHING_RUNS, LATE, true)).isEqualTo(NextStep.after(PollScheduler.HINT_POLL));
    }

    /** A busy relay finds two commits with each poll, and any other finds one. */
    private NextStep publishForASecond(int rate, int rows, int micros) {
        NextStep last = NextStep.NOW;
        for (int published = 0; published < rate; ) {
            int commits = relay.mode(now) == RelaySignals.Mode.BUSY ? 2 : 1;
            published += commits;
            transaction += commits + 1;
            now += commits * Duration.ofSeconds(1).toNanos() / rate;
            last = relay.afterRows(commits * rows, transaction, false, now - micros * 1000L, now);
        }
        return last;
    }

    private void fallAsleep() {
        lane.free = true;
        while (relay.pollState() != PollScheduler.PollState.ASLEEP) {
            relay.afterEmptyPoll(NOTHING_RUNS, LATE, false);
        }
    }

    private static final class Lane implements Notifications {

        static final long HORIZON = 77;

        private boolean free;
        private boolean held;

        @Override
        public boolean hold(int lane) {
            held = free;
            return held;
        }

        @Override
        public OptionalLong letGo(int lane) {
            boolean was = held;
            held = false;
            return was ? OptionalLong.of(HORIZON) : OptionalLong.empty();
        }

        @Override
        public void listen(Listener hearer) {}

        @Override
        public void stop() {}

        @Override
        public void call(Awaited awaited) {}

        @Override
        public void answer(Awaited awaited) {}
    }
}
