// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drills that nobody asks for, in virtual time: two nodes, and one derived store that both of them fill. */
@Tag("long")
class DrillsTest {

    private static final Duration EVERY = Duration.ofHours(1);

    /** A node looks for what is due now and then; the copy is dropped a lease later. */
    private static final Duration SOON = Duration.ofMinutes(5);

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private final Shelf shelf = new Shelf();
    private final List<Rebuild> ended = new ArrayList<>();

    private Fanout<MemoryTransaction> started(VirtualPlatform platform) {
        return started(platform, builder -> builder);
    }

    private Fanout<MemoryTransaction> started(
            VirtualPlatform platform, UnaryOperator<FanoutBuilder<MemoryTransaction>> more) {
        Fanout<MemoryTransaction> fanout = more.apply(Fanout.builder(database.connect(platform)).stream(
                                "assets", s -> s.entities("asset").partitions(2))
                        .child("shelf", c -> c.of("assets").selfGated(shelf)))
                .settings(Settings.defaults())
                .listener(new FanoutListener() {
                    @Override
                    public void rebuilding(Rebuild rebuild) {
                        if (rebuild.state().isOver()) {
                            ended.add(rebuild);
                        }
                    }
                })
                .build();
        fanout.start();
        return fanout;
    }

    private static void append(Fanout<MemoryTransaction> fanout, int assets) throws Exception {
        for (int i = 0; i < assets; i++) {
            Append change = Append.to("asset", "a" + i).event("asset.changed", null);
            fanout.inTransaction(tx -> fanout.append(tx, change));
        }
    }

    private static Function<Event, Outcome> refusing(String asset) {
        return event -> event.entity().id().equals(asset) ? Outcome.park("too large") : Outcome.applied();
    }

    private Instant end(int drill) {
        return ended.get(drill).ended().orElseThrow();
    }

    @Test
    void a_drill_runs_when_it_is_due_once_for_all_nodes_and_says_what_it_found() throws Exception {
        shelf.drillEvery = EVERY;
        Fanout<MemoryTransaction> one = started(time);
        Fanout<MemoryTransaction> other = started(time.another());
        time.pass(Duration.ofSeconds(10));
        append(one, 10);

        time.pass(EVERY.minus(SOON));
        assertThat(ended).as("there is time to fill the store first").isEmpty();
        time.passUntil(() -> !ended.isEmpty(), SOON.multipliedBy(2));
        assertThat(ended).singleElement().satisfies(first -> {
            assertThat(first.form()).isEqualTo(Form.DRILL);
            assertThat(first.cause()).isEmpty();
        });
        assertThat(one.status().children())
                .extracting(Status.Child::drill)
                .containsOnly(Optional.of(new Status.Drill(end(0), Optional.empty())));

        time.pass(EVERY.minus(SOON));
        assertThat(ended).as("none is due").hasSize(1);
        assertThat(shelf.copy(2)).as("a second copy").isNull();

        shelf.forget("a7");
        time.pass(SOON.multipliedBy(2));
        assertThat(ended).hasSize(2);
        assertThat(Duration.between(end(0), end(1))).isBetween(EVERY, EVERY.plus(SOON));
        assertThat(shelf.copy(3)).as("a third copy").isNull();
        for (Fanout<MemoryTransaction> node : List.of(one, other)) {
            assertThat(node.rebuilds().latest("shelf").orElseThrow().cause().orElseThrow())
                    .startsWith("1 of 10 ")
                    .endsWith("default/asset/a7");
            assertThat(node.children().list()).singleElement().matches(Child::needsRebuild);
        }
    }

    /** Before the reconciler has seen the end it finds nothing new: it is the worker's business to look on. */
    @Test
    void a_rebuild_whose_end_a_crash_has_undone_ends_once_more() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        append(fanout, 10);
        time.pass(Duration.ofSeconds(10));
        fanout.rebuilds().start("shelf");
        time.passUntil(() -> !ended.isEmpty(), SOON);

        database.crash(1);
        database.restart();
        assertThat(fanout.rebuilds().latest("shelf").orElseThrow().state().isOver())
                .isFalse();
        time.pass(SOON);
        assertThat(ended).hasSize(2);
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @Test
    void what_a_rebuild_that_was_called_off_has_left_out_is_never_said_to_be_on_its_way() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        Append change = Append.to("asset", "a").event("asset.changed", null);
        Appended before = fanout.inTransaction(tx -> fanout.append(tx, change));
        assertThat(fanout.awaitApplied("shelf", before, SOON)).isEqualTo(Applied.APPLIED);

        fanout.rebuilds().start("shelf");
        time.passUntil(() -> shelf.resets == 1, SOON);
        assertThat(fanout.awaitApplied("shelf", before, Duration.ZERO)).isEqualTo(Applied.REBUILDING);
        fanout.rebuilds().cancel("shelf");

        assertThat(fanout.awaitApplied("shelf", before, SOON)).isEqualTo(Applied.TIMED_OUT);
        assertThat(shelf.contents()).isEmpty();
        assertThat(fanout.children().list()).singleElement().matches(Child::needsRebuild);
        Appended after = fanout.inTransaction(tx -> fanout.append(tx, change));
        assertThat(fanout.awaitApplied("shelf", after, SOON)).isEqualTo(Applied.APPLIED);
        assertThat(fanout.awaitApplied("shelf", before, Duration.ZERO)).isEqualTo(Applied.APPLIED);
    }

    @Test
    void a_store_that_asks_for_no_drills_gets_none() throws Exception {
        append(started(time), 3);
        time.pass(EVERY);
        assertThat(ended).isEmpty();
    }

    @Test
    void whatever_one_store_says_of_drills_another_has_its_own() throws Exception {
        Shelf sound = new Shelf();
        sound.drillEvery = EVERY;
        Fanout<MemoryTransaction> fanout =
                started(time, b -> b.child("sound", c -> c.of("assets").selfGated(sound)));
        append(fanout, 3);
        for (Duration every :
                Arrays.asList(ChronoUnit.FOREVER.getDuration(), Duration.ofSeconds(Long.MIN_VALUE), (Duration) null)) {
            shelf.drillEvery = every;
            ended.clear();
            time.pass(EVERY.plus(SOON));
            assertThat(ended).extracting(Rebuild::child).containsExactly("sound");
        }
    }

    @Test
    void a_child_that_came_late_is_held_against_what_it_was_to_have() throws Exception {
        appendBeforeAnyChild();
        shelf.drillEvery = EVERY;
        Fanout<MemoryTransaction> fanout = started(time);
        time.pass(Duration.ofSeconds(10));
        append(fanout, 12);
        time.passUntil(() -> !ended.isEmpty(), EVERY.plus(SOON));
        assertThat(shelf.contents()).containsEntry("a1", List.of(2L));
        assertThat(ended.get(0).cause()).as("it never was to have v1 of ten").isEmpty();

        shelf.forget("a1");
        shelf.forget("a11");
        time.passUntil(() -> ended.size() == 2, EVERY.plus(SOON));
        assertThat(ended.get(1).cause().orElseThrow()).startsWith("1 of 2 ").endsWith("default/asset/a11");

        fanout.rebuilds().start("shelf", Option.BESIDE);
        time.passUntil(() -> ended.size() == 3, SOON);
        shelf.copy(shelf.serving).forget("a1");
        time.passUntil(() -> ended.size() == 4, EVERY.plus(SOON));
        assertThat(ended.get(3).cause().orElseThrow()).startsWith("1 of 12 ").endsWith("default/asset/a1");
    }

    @Test
    void what_the_child_has_set_aside_is_no_difference_and_what_only_the_copy_refuses_is_one() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        shelf.answer(refusing("a3"));
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        assertThat(fanout.children().parked("shelf")).hasSize(1);

        fanout.rebuilds().start("shelf", Option.DRILL);
        time.passUntil(() -> !ended.isEmpty(), SOON);
        assertThat(ended.get(0).cause()).isEmpty();
        assertThat(fanout.children().list()).singleElement().matches(child -> !child.needsRebuild());

        shelf.answer(event -> Outcome.applied());
        fanout.children().requeue("shelf");
        time.pass(Duration.ofSeconds(10));
        ((Shelf) shelf.open(2)).answer(refusing("a4"));
        fanout.rebuilds().start("shelf", Option.DRILL);
        time.passUntil(() -> ended.size() == 2, SOON);
        assertThat(ended.get(1).cause().orElseThrow()).startsWith("1 of 5 ").endsWith("default/asset/a4");
    }

    @Test
    void a_child_that_came_late_and_read_the_whole_log_is_held_against_all_of_it() throws Exception {
        appendBeforeAnyChild();
        Shelf whole = new Shelf();
        Fanout<MemoryTransaction> fanout = started(
                time, b -> b.child("whole", c -> c.of("assets").fromBeginning().selfGated(whole)));
        time.pass(Duration.ofSeconds(10));
        whole.forget("a1");
        fanout.rebuilds().start("whole", Option.DRILL);
        time.passUntil(() -> !ended.isEmpty(), SOON);
        assertThat(ended.get(0).cause().orElseThrow()).startsWith("1 of 10 ").endsWith("default/asset/a1");
    }

    @Test
    void what_the_copy_has_yet_to_come_to_is_no_difference() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        ((Shelf) shelf.open(1)).answer(event -> event.version() > 1 ? Outcome.retry(SOON) : Outcome.applied());
        fanout.rebuilds().start("shelf", Option.DRILL);
        time.passUntil(() -> shelf.copy(1).contents().size() == 5, SOON);
        append(fanout, 2);
        shelf.forget("a4");
        time.passUntil(() -> !ended.isEmpty(), SOON);
        // One of the two changed entities may be compared before its new event is due.
        assertThat(ended.get(0).cause().orElseThrow())
                .containsPattern("^1 of [34] ")
                .endsWith("default/asset/a4");
    }

    @Test
    void the_old_copy_is_not_dropped_before_readers_have_been_sent_to_the_new_one() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time.another());
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        shelf.beforeActivating = () -> {
            throw new IllegalStateException("the alias is locked");
        };
        fanout.rebuilds().start("shelf", Option.BESIDE);
        time.pass(Duration.ofMinutes(1));
        assertThat(shelf.dropped).isFalse();
        assertThat(fanout.rebuilds().latest("shelf").orElseThrow().cause().orElseThrow())
                .contains("the alias is locked");

        fanout.children().detach("shelf");
        fanout.close();
        started(time.another());
        time.pass(Duration.ofMinutes(1));
        assertThat(shelf.dropped).as("of a detached child").isFalse();

        shelf.beforeActivating = () -> {};
        time.passUntil(() -> !ended.isEmpty(), SOON);
        assertThat(shelf.serving).isOne();
        assertThat(shelf.dropped).isTrue();
        assertThat(ended.get(0).cause()).isEmpty();
    }

    @Test
    void the_status_shows_why_a_restarted_node_cannot_activate_the_serving_generation() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time.another());
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        fanout.rebuilds().start("shelf", Option.BESIDE);
        time.passUntil(() -> !ended.isEmpty(), SOON);
        fanout.close();

        shelf.beforeActivating = () -> {
            throw new IllegalStateException("the index is down");
        };
        Fanout<MemoryTransaction> restarted = started(time.another());
        time.pass(Duration.ofMinutes(1));

        assertThat(restarted.status().children())
                .allSatisfy(partition -> assertThat(partition.failure())
                        .hasValueSatisfying(
                                failure -> assertThat(failure.cause()).contains("the index is down")))
                .isNotEmpty();
    }

    @Test
    void a_node_that_stood_still_while_it_activated_a_copy_sends_readers_on_to_the_newest() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        shelf.beforeActivating = () -> {
            shelf.beforeActivating = () -> {};

            time.passUntil(() -> ended.size() == 1, SOON);
            fanout.rebuilds().start("shelf", Option.BESIDE);
            time.passUntil(() -> shelf.serving == 2, SOON);
        };
        fanout.rebuilds().start("shelf", Option.BESIDE);
        time.passUntil(() -> ended.size() == 1, SOON);
        assertThat(shelf.serving).isEqualTo(2);
        assertThat(shelf.copy(1).dropped).as("not while that node was at it").isFalse();

        time.passUntil(() -> ended.size() == 2, SOON);
        assertThat(shelf.copy(1).dropped).isTrue();
    }

    @Test
    void an_event_that_is_not_due_hides_no_difference() throws Exception {
        Fanout<MemoryTransaction> fanout = started(time);
        append(fanout, 5);
        time.pass(Duration.ofSeconds(10));
        fanout.children().delay("shelf", EVERY);
        time.pass(Duration.ofSeconds(10));
        append(fanout, 5);
        shelf.forget("a4");
        fanout.rebuilds().start("shelf", Option.DRILL);
        time.passUntil(() -> !ended.isEmpty(), SOON);
        assertThat(ended.get(0).cause().orElseThrow()).startsWith("1 of 5 ");
    }

    private void appendBeforeAnyChild() throws Exception {
        Fanout<MemoryTransaction> before = Fanout.builder(database.connect(time.another())).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .build();
        before.start();
        append(before, 10);
        time.pass(Duration.ofSeconds(10));
    }
}
