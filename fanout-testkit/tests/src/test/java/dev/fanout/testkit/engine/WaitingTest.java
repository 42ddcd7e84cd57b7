// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Reads;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Waiting for a child, mostly one that runs in another process. In virtual time a look that nobody asked for is seen: it comes at the next
 * second.
 */
@Tag("long")
class WaitingTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SECONDS = Duration.ofSeconds(3);
    private static final Duration DELAY = Duration.ofMillis(600);

    private VirtualPlatform time = VirtualPlatform.seeded(1);
    private MemoryDatabase database = newDatabase();
    private Deliveries late = new Deliveries();
    private Fanout<MemoryTransaction> api = cluster();

    /** The event is due between two looks, and each seed has another order of calls, answers, steps and looks. */
    @Test
    void who_waits_is_woken_at_once_when_another_process_has_applied_the_event() {
        for (int seed = 0; seed < 200; seed++) {
            fresh(seed);
            assertWokenAtOnce("seed " + seed);
        }
    }

    @Test
    void who_waits_is_woken_at_once_by_a_child_of_his_own_process_too() {
        for (int seed = 0; seed < 50; seed++) {
            fresh(seed, this::alone);
            assertWokenAtOnce("seed " + seed);
        }
    }

    private void assertWokenAtOnce(String run) {
        for (int version = 1; version <= 3; version++) {
            Appended made = append("1");
            long begun = time.nanoTime();

            assertThat(api.awaitApplied("late", made, LONG)).isEqualTo(Applied.APPLIED);

            assertThat(Duration.ofNanos(time.nanoTime() - begun))
                    .as("%s, version %s", run, version)
                    .isLessThan(DELAY.plusMillis(100));
            assertThat(late.versionsOf("1")).hasSize(version);
        }
    }

    @Test
    void a_call_that_gets_lost_costs_a_second_and_no_more() {
        database.loseNotifications(true);
        Appended made = append("1");
        long begun = time.nanoTime();

        assertThat(api.awaitApplied("late", made, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(Duration.ofNanos(time.nanoTime() - begun)).isLessThan(DELAY.plusSeconds(2));
    }

    /** Found by the simulator: who had been told before that he would be called went on asking at once. Here that would never end. */
    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void who_waits_while_the_database_is_away_asks_now_and_then() {
        Appended made = append("1");
        VirtualPlatform world = time.another();
        world.schedule(DELAY.dividedBy(2), () -> database.crash(0));
        world.schedule(SECONDS, database::restart);

        assertThat(api.awaitApplied("late", made, LONG)).isEqualTo(Applied.APPLIED);
    }

    /** Guards against this failure: who waited for a position was told "applied" before the event had arrived. */
    @Test
    void what_has_not_arrived_is_never_said_to_be_applied() {
        Appended first = append("1");
        assertThat(api.awaitApplied("late", first, LONG)).isEqualTo(Applied.APPLIED);

        try (MemoryTransaction tx = database.begin()) {
            Appended open = api.append(tx, Append.to("asset", "1").event("made", 2));
            Appended other = append("2");
            assertThat(api.awaitApplied("late", other, LONG)).isEqualTo(Applied.APPLIED);
            assertThat(api.awaitApplied("late", open, SECONDS)).isEqualTo(Applied.TIMED_OUT);
            tx.commit();

            assertThat(api.awaitApplied("late", open, Duration.ZERO)).isEqualTo(Applied.TIMED_OUT);
            assertThat(late.versionsOf("1")).containsExactly(1L);
            assertThat(api.awaitApplied("late", open, LONG)).isEqualTo(Applied.APPLIED);
            assertThat(late.versionsOf("1")).containsExactly(1L, 2L);
        }
    }

    @Test
    void a_version_that_was_rolled_back_and_given_to_somebody_else_is_not_taken_for_his() {
        Appended never = rolledBack();
        Appended his = append("1");
        assertThat(his.version()).isEqualTo(never.version());

        // while it is on its way, and when it is there
        assertThat(api.awaitApplied("late", never, LONG)).isEqualTo(Applied.FILTERED);
        assertThat(api.awaitApplied("late", never, LONG)).isEqualTo(Applied.FILTERED);
        assertThat(api.awaitApplied("late", his, LONG)).isEqualTo(Applied.APPLIED);
    }

    @Test
    void one_call_waits_for_all_children() {
        assertThat(api.awaitApplied(append("1"), LONG))
                .containsExactly(
                        entry("soon", Applied.APPLIED),
                        entry("late", Applied.APPLIED),
                        entry("orders", Applied.FILTERED));
        assertThat(api.awaitApplied(append("1"), DELAY.dividedBy(2)))
                .contains(entry("soon", Applied.APPLIED), entry("late", Applied.TIMED_OUT));
    }

    @Test
    void a_reader_gets_the_derived_store_as_soon_as_it_holds_what_he_wrote_and_the_primary_before() throws Exception {
        Reads reads = Reads.of(api, "late", Duration.ofMillis(50));
        String token = append("1").token();

        assertThat(read(reads, token)).isEqualTo("primary");
        assertThat(read(reads, null)).isEqualTo("derived");
        assertThat(read(reads, "")).isEqualTo("derived");
        time.pass(SECONDS);
        assertThat(read(reads, token)).isEqualTo("derived");
        assertThat(read(reads, token.substring(1))).isEqualTo("primary");
        assertThat(read(reads, "no token; at all")).isEqualTo("primary");
        assertThatThrownBy(() -> Reads.of(api, "misspelt", SECONDS))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("misspelt", "late");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void of_several_events_the_last_that_passes_the_filter_is_waited_for(boolean elsewhere) throws Exception {
        fresh(1, elsewhere ? this::cluster : this::alone);
        Reads reads = Reads.of(api, "late", Duration.ZERO);
        Append three = Append.to("asset", "1").event("seen", 1).event("made", 2).event("seen", 3);
        Appended appended = api.inTransaction(tx -> api.append(tx, three));
        long begun = time.nanoTime();
        assertThat(read(reads, appended.token())).isEqualTo("primary");
        assertThat(api.awaitApplied("late", appended, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(Duration.ofNanos(time.nanoTime() - begun)).isLessThan(DELAY.plusMillis(100));
        assertThat(late.versionsOf("1")).containsExactly(2L);
        assertThat(read(reads, appended.token())).isEqualTo("derived");

        Append none = Append.to("asset", "1").event("seen", 4).event("seen", 5);
        assertThat(api.awaitApplied("late", api.inTransaction(tx -> api.append(tx, none)), LONG))
                .isEqualTo(Applied.FILTERED);
    }

    private static String read(Reads reads, String token) throws Exception {
        return reads.fresh(token, () -> "derived", () -> "primary");
    }

    private Appended rolledBack() {
        try (MemoryTransaction tx = database.begin()) {
            return api.append(tx, Append.to("asset", "1").event("never", 1));
        }
    }

    private Appended append(String id) {
        try (MemoryTransaction tx = database.begin()) {
            Appended appended = api.append(tx, Append.to("asset", id).event("made", 1));
            tx.commit();
            return appended;
        }
    }

    private void fresh(long seed) {
        fresh(seed, this::cluster);
    }

    private void fresh(long seed, Supplier<Fanout<MemoryTransaction>> processes) {
        time = VirtualPlatform.seeded(seed);
        database = newDatabase();
        late = new Deliveries();
        api = processes.get();
    }

    private MemoryDatabase newDatabase() {
        VirtualPlatform clocks = time;
        InstantSource clock = () -> Instant.EPOCH.plusNanos(clocks.nanoTime());
        return MemoryDatabase.create(clock.withZone(ZoneOffset.UTC));
    }

    /** One process that delivers, and one that does not. */
    private Fanout<MemoryTransaction> cluster() {
        engine(time.another()).start();
        Fanout<MemoryTransaction> idle = engine(time);
        time.pass(SECONDS);
        return idle;
    }

    /** One process that does everything. */
    private Fanout<MemoryTransaction> alone() {
        Fanout<MemoryTransaction> running = engine(time);
        running.start();
        time.pass(SECONDS);
        return running;
    }

    private Fanout<MemoryTransaction> engine(VirtualPlatform process) {
        return Fanout.builder(database.connect(process)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .stream("orders", s -> s.entities("order"))
                .child("soon", c -> c.of("assets").projection(new Deliveries()))
                .child(
                        "late",
                        c -> c.of("assets")
                                .delay(DELAY)
                                .filter(Filter.type("made"))
                                .projection(late))
                .child("orders", c -> c.of("orders").projection(new Deliveries()))
                .build();
    }
}
