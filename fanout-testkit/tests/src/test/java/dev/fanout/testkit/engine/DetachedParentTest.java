// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryNeededException;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A child below a stream that nobody publishes to for a while: what it is not given then is neither lost nor taken for old. */
@Tag("long")
class DetachedParentTest {

    private static final Duration LONG = Duration.ofMinutes(5);
    private static final int ASSETS = 20;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Shelf shelf = new Shelf();
    private final Fanout<MemoryTransaction> fanout =
            node(time).child("to-copies", c -> c.of("assets").stream("copies")).build();

    private FanoutBuilder<MemoryTransaction> node(VirtualPlatform process) {
        return Fanout.builder(database.connect(process)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .stream("orders", s -> s.entities("order"))
                .stream("copies", s -> s.partitions(3))
                .child("shelf", c -> c.of("copies").selfGated(shelf))
                .settings(Settings.defaults().slabRecords(8));
    }

    @Test
    void it_is_not_rebuilt_until_its_parent_is_attached_again_and_then_everything_is_new_once() {
        begin();
        fanout.children().detach("to-copies");
        changeAll();
        time.pass(Duration.ofMinutes(2));

        assertRefused(fanout);
        assertRefused(fanout, Option.BESIDE);
        assertThat(shelf.resets).isZero();
        attachParent(true);
        drain();
        assertThat(told(event -> !event.replayed())).isEqualTo(4 * ASSETS);

        rebuild();
        assertThat(told(event -> !event.replayed())).isEqualTo(4 * ASSETS);
        assertThat(shelf.contents())
                .hasSize(ASSETS)
                .allSatisfy((id, all) -> assertThat(all).containsExactly(1L, 2L, 3L, 4L));
    }

    /** To such a process, the way of the events would begin at the child's own stream, where the history has none. */
    @Test
    void nor_by_a_process_that_does_not_know_the_parent() {
        begin();
        fanout.children().detach("to-copies");
        Fanout<MemoryTransaction> stranger = node(time.another()).build();
        stranger.start();
        time.pass(Duration.ofSeconds(5));

        assertRefused(stranger);
        assertThat(shelf.contents()).hasSize(ASSETS);
    }

    @Test
    void a_rebuild_in_place_that_its_parent_leaves_is_called_off_and_the_next_one_brings_what_was_missed() {
        begin();
        fanout.rebuilds().start("shelf");
        until(() -> latest().examined() > 0);
        fanout.children().detach("to-copies");
        assertThat(latest().state()).isEqualTo(State.CANCELLED);
        changeAll();
        time.pass(Duration.ofMinutes(2));
        attachParent(false);
        drain();
        assertThat(fanout.children().list())
                .filteredOn(Child::needsRebuild)
                .singleElement()
                .satisfies(child -> assertThat(child.name()).isEqualTo("shelf"));

        rebuild();
        assertThat(shelf.contents())
                .hasSize(ASSETS)
                .allSatisfy((id, all) -> assertThat(all).containsExactly(1L, 2L, 3L, 4L));
        assertThat(fanout.children().list()).noneMatch(Child::needsRebuild);
    }

    @Test
    void of_one_beside_the_child_notices_nothing() {
        begin();
        fanout.rebuilds().start("shelf", Option.BESIDE);
        until(() -> latest().examined() > 0);
        fanout.children().detach("to-copies");
        until(() -> latest().state().isOver());

        assertThat(latest().state()).isEqualTo(State.CANCELLED);
        assertThat(shelf.copy(1).dropped).isTrue();
        assertThat(shelf.serving).isZero();
        assertThat(shelf.contents()).hasSize(ASSETS);
        assertThat(fanout.children().list()).noneMatch(Child::needsRebuild);
    }

    @Test
    void the_history_that_it_is_made_of_is_not_pruned_meanwhile() {
        begin();
        fanout.children().detach("to-copies");
        time.pass(Duration.ofMinutes(2));

        assertThatThrownBy(() -> fanout.rebuilds().pruneHistory(Duration.ZERO, false))
                .isInstanceOf(HistoryNeededException.class)
                .hasMessageContaining("shelf");
    }

    @Test
    void what_it_got_by_another_parent_before_is_missed_only_if_that_is_said() {
        begin();
        fanout.children().detach("to-copies");
        Fanout<MemoryTransaction> other = node(time.another())
                .child("orders-to-copies", c -> c.of("orders").stream("copies"))
                .build();
        other.start();
        time.pass(Duration.ofSeconds(5));

        assertThatThrownBy(() -> other.rebuilds().start("shelf"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("shelf", "another stream", "INCOMPLETE");
        assertThat(shelf.contents()).hasSize(ASSETS);
    }

    /** It may be attached again, and bring what is asked for. */
    @Test
    void who_waits_there_is_not_told_that_an_event_never_comes() {
        begin();
        fanout.children().detach("to-copies");
        Fanout<MemoryTransaction> other = node(time.another()).build();
        try (MemoryTransaction tx = database.begin()) {
            Appended late = fanout.append(tx, Append.to("asset", "a1").event("asset.changed", Map.of()));
            Appended elsewhere = fanout.append(tx, Append.to("order", "o1").event("order.changed", Map.of()));
            tx.commit();
            assertThat(other.awaitApplied("shelf", late, Duration.ofMillis(50))).isEqualTo(Applied.TIMED_OUT);
            assertThat(other.awaitApplied("shelf", elsewhere, Duration.ofMillis(50)))
                    .isEqualTo(Applied.FILTERED);
        }
    }

    /** The one that is detached brings nothing any more where another feeds the stream. */
    @Test
    void who_waits_where_another_parent_has_come_is_told_what_never_comes() {
        begin();
        fanout.children().detach("to-copies");
        fanout.close();
        Fanout<MemoryTransaction> other = node(time.another())
                .child("orders-to-copies", c -> c.of("orders").stream("copies"))
                .build();
        other.start();
        time.pass(Duration.ofSeconds(5));
        try (MemoryTransaction tx = database.begin()) {
            Appended asset = other.append(tx, Append.to("asset", "a1").event("asset.changed", Map.of()));
            tx.commit();
            assertThat(other.awaitApplied("shelf", asset, Duration.ofMillis(50)))
                    .isEqualTo(Applied.FILTERED);
        }
    }

    /** A drill is to find what the child's store lacks, and not what its history has no more. */
    @Test
    void no_drill_takes_that_for_a_difference() {
        begin();
        fanout.children().detach("to-copies");
        fanout.close();
        shelf.drillEvery = Duration.ofMinutes(10);
        Fanout<MemoryTransaction> other = node(time.another())
                .child("orders-to-copies", c -> c.of("orders").stream("copies"))
                .build();
        other.start();
        time.pass(Duration.ofMinutes(30));
        assertThat(other.rebuilds().latest("shelf")).isEmpty();
        assertThat(other.children().list()).noneMatch(Child::needsRebuild);
    }

    private void begin() {
        fanout.start();
        for (int i = 0; i < 3; i++) {
            changeAll();
        }
        drain();
    }

    private static void assertRefused(Fanout<MemoryTransaction> by, Option... options) {
        assertThatThrownBy(() -> by.rebuilds().start("shelf", options))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("shelf", "to-copies", "attach");
    }

    private void attachParent(boolean fromBeginning) {
        ChildSpec<MemoryTransaction> parent =
                ChildSpec.<MemoryTransaction>named("to-copies").of("assets").stream("copies");
        fanout.children().attach(fromBeginning ? parent.fromBeginning() : parent);
    }

    private void rebuild() {
        fanout.rebuilds().start("shelf");
        until(() -> latest().state().isOver());
    }

    private Rebuild latest() {
        return fanout.rebuilds().latest("shelf").orElseThrow();
    }

    private long told(Predicate<Event> which) {
        List<Event> told = shelf.acknowledged();
        return told.stream().filter(which).count();
    }

    private void until(BooleanSupplier reached) {
        assertThat(time.passUntil(reached, LONG)).isLessThan(LONG);
    }

    private void drain() {
        time.pass(Duration.ofSeconds(5));
        until(() -> fanout.status().isDrained());
    }

    private void changeAll() {
        for (int i = 0; i < ASSETS; i++) {
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(tx, Append.to("asset", "a" + i).event("asset.changed", Map.of()));
                tx.commit();
            }
        }
    }
}
