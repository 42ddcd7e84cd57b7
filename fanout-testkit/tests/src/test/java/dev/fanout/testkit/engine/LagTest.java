// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.Status.State;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a running node says by itself of how far everything is, over hours of virtual time. */
@Tag("long")
class LagTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration SOON = Duration.ofMinutes(3);

    private final VirtualPlatform time = VirtualPlatform.seeded(6);
    private final SteppingClock clock = SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z"));
    private final MemoryDatabase database = MemoryDatabase.create(clock);
    private final List<String> told = new ArrayList<>();
    private final Deliveries search = new Deliveries();
    private final Deliveries graph = new Deliveries();
    private boolean relayBroken;
    private Fanout<MemoryTransaction> fanout;

    /** A store whose relay fails with whatever it does, for as long as it is told. */
    private Storage<MemoryTransaction> withBreakableRelay() {
        return Intercepted.store(Storage.of(database.connect(time)), Outbox.class, call -> {
            if (call.is("publish") && relayBroken) {
                throw new IllegalStateException("the relay is broken");
            }
            return call.proceed();
        });
    }

    @BeforeEach
    void start() {
        fanout = Fanout.builder(withBreakableRelay().asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child("search", c -> c.of("assets").fromBeginning().projection(search))
                .child("graph", c -> c.of("assets").fromBeginning().projection(graph))
                .child(
                        "reminders",
                        c -> c.of("assets").fromBeginning().delay(HOUR).projection(event -> Outcome.applied()))
                .listener(new FanoutListener() {
                    @Override
                    public void lagChanged(String resource, Status.Lag lag) {
                        told.add(resource + " " + lag.state());
                    }
                })
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(5));
    }

    @Test
    void an_engine_with_nothing_to_do_is_healthy() {
        time.pass(Duration.ofDays(1));

        assertThat(told).isEmpty();
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @Test
    void a_relay_that_no_longer_looks_is_told_though_nothing_waits() {
        relayBroken = true;
        time.pass(SOON);

        assertThat(told).containsExactly("lane/0 STUCK");
        assertThat(fanout.status().waiting()).isZero();

        relayBroken = false;
        time.pass(SOON);
        assertThat(told).containsExactly("lane/0 STUCK", "lane/0 OK");
    }

    /** A partition with a long log beside one with a short one. */
    @Test
    void a_lag_is_measured_against_the_head_of_its_own_partition() throws Exception {
        for (int i = 0; i < 50; i++) {
            append("busy");
        }
        for (int i = 0; heads().contains(0L); i++) {
            append("other" + i);
            time.pass(Duration.ofSeconds(1));
        }
        time.pass(SOON);

        assertThat(heads()).doesNotHaveDuplicates();
        assertThat(fanout.status().children())
                .filteredOn(child -> !child.child().equals("reminders"))
                .allSatisfy(child -> assertThat(child.lag()).isEqualTo(new Status.Lag(0, Duration.ZERO, State.OK)));
        assertThat(told).isEmpty();
    }

    @Test
    void a_stopped_relay_tells_in_its_lane_and_nowhere_else() throws Exception {
        relayBroken = true;
        append("a");
        time.pass(SOON);

        assertThat(told).endsWith("lane/0 STUCK").allMatch(news -> news.startsWith("lane/0"));
        Status.Lag lag = fanout.status().lanes().get(0).lag();
        assertThat(lag.events()).isEqualTo(1);
        assertThat(lag.age()).isEqualTo(SOON);
    }

    @Test
    void a_stopped_cursor_tells_for_its_child_and_no_other() throws Exception {
        fanout.children().pause("search");
        time.pass(Duration.ofSeconds(5));
        append("a");
        time.pass(SOON);

        String place = "child/search/" + partitionOf("search");
        assertThat(told).containsExactly(place + " BURST", place + " STUCK");
        assertThat(graph.count()).isEqualTo(1);

        fanout.children().resume("search");
        time.pass(SOON);
        assertThat(told).endsWith(place + " OK");
    }

    @Test
    void a_stopped_projection_tells_for_its_child_and_says_why() throws Exception {
        search.answer(event -> Outcome.failed(new IllegalStateException("the index is down")));
        append("a");
        append("b");
        time.pass(SOON);

        assertThat(told).isNotEmpty().allMatch(news -> news.startsWith("child/search/"));
        assertThat(told.get(told.size() - 1)).endsWith("STUCK");
        assertThat(fanout.status().children())
                .filteredOn(child -> child.lag().state() == State.STUCK)
                .isNotEmpty()
                .allSatisfy(child ->
                        assertThat(child.failure().orElseThrow().cause()).contains("the index is down"));
    }

    /** With the child, so that whoever was told of it is told that it is over. */
    @Test
    void a_lag_ends_with_its_child() throws Exception {
        graph.answer(event -> Outcome.failed(new IllegalStateException("down")));
        append("a");
        time.pass(HOUR);
        assertThat(told).anyMatch(one -> one.startsWith("child/graph") && one.endsWith("STUCK"));
        fanout.children().detach("graph");
        time.pass(SOON);
        assertThat(told).last().asString().startsWith("child/graph").endsWith("OK");
    }

    /** What came then, and all that followed, is dated into the future, and never late by its date. */
    @Test
    void a_child_that_stands_still_is_told_also_after_the_clock_was_ahead() throws Exception {
        clock.step(Duration.ofHours(6));
        append("a");
        time.pass(SOON);
        clock.step(Duration.ofHours(-6));
        graph.answer(event -> Outcome.failed(new IllegalStateException("down")));
        append("a");
        time.pass(HOUR);
        assertThat(told).anyMatch(one -> one.startsWith("child/graph") && one.endsWith("STUCK"));
    }

    @Test
    void a_delayed_child_is_behind_by_what_is_due_and_not_by_what_is_delayed() throws Exception {
        for (int minute = 0; minute < 180; minute++) {
            append("a");
            time.pass(Duration.ofMinutes(1));
        }
        assertThat(fanout.status().children().stream()
                        .mapToLong(Status.Child::pending)
                        .sum())
                .isBetween(59L, 61L);
        assertThat(told).isEmpty();

        fanout.children().pause("reminders");
        time.pass(Duration.ofMinutes(10));
        assertThat(told).hasSize(2).allMatch(news -> news.startsWith("child/reminders/"));
    }

    /** Whoever stands still can't say so. */
    @Test
    void a_node_tells_of_what_another_one_has_stopped_working_on() throws Exception {
        VirtualPlatform another = time.another();
        List<String> heard = new ArrayList<>();
        Fanout<MemoryTransaction> onlyGraph = Fanout.builder(database.connect(another)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child("graph", c -> c.of("assets").projection(event -> Outcome.applied()))
                .listener(new FanoutListener() {
                    @Override
                    public void lagChanged(String resource, Status.Lag lag) {
                        heard.add(resource + " " + lag.state());
                    }
                })
                .build();
        fanout.children().pause("graph");
        time.pass(Duration.ofSeconds(5)); // the owner notices the pause
        onlyGraph.start();
        append("a");
        time.pass(SOON);

        String place = "child/graph/" + partitionOf("graph");
        assertThat(heard).containsExactly(place + " BURST", place + " STUCK");
    }

    private int partitionOf(String child) {
        return fanout.status().children().stream()
                .filter(one -> one.child().equals(child) && one.head() > 0)
                .findFirst()
                .orElseThrow()
                .partition();
    }

    private List<Long> heads() {
        return fanout.status().children().stream()
                .filter(one -> one.child().equals("search"))
                .map(Status.Child::head)
                .toList();
    }

    private void append(String id) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", id).event("changed", null)));
    }
}
