// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two broken entities fill a slab. Whatever the child is, others pass them, and so they are found to be at fault. */
@Tag("long")
class BrokenSlabTest {

    private static final int SLAB = 8;
    private static final Duration UNDECIDED = Duration.ofMinutes(2);

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database = MemoryDatabase.create();
    private final DeafenedStore store = new DeafenedStore(database.connect(time));
    private Fanout<MemoryTransaction> fanout;

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> kind) {
        fanout = Fanout.builder(store)
                .settings(Settings.defaults().slabRecords(SLAB).undecidedFor(UNDECIDED))
                .stream("assets", s -> s.entities("asset"))
                .stream("copies", s -> s)
                .child("child", c -> kind.apply(c.of("assets").filter("picky")))
                .filter("picky", BrokenSlabTest::passes)
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    private static boolean passes(Event event) {
        if (event.entity().id().startsWith("broken")) {
            throw new IllegalStateException("can't say");
        }
        return true;
    }

    @Test
    void others_pass_at_a_child_stream() {
        start(child -> child.stream("copies"));
        assertOthersPass();
    }

    @Test
    void others_pass_at_a_queue() {
        start(ChildSpec::queue);
        assertOthersPass();
    }

    @Test
    void others_pass_on_a_node_that_does_not_listen() {
        start(child -> child.projection(event -> Outcome.applied()));
        store.deafen();
        assertOthersPass();
    }

    @Test
    void a_rebuild_that_has_nothing_else_before_it_parks_both_and_ends() {
        Shelf shelf = new Shelf();
        start(child -> child.selfGated(shelf));
        List.of("good", "bad-0", "bad-1").forEach(id -> FailingScene.appendTo(fanout, id));
        time.pass(Duration.ofSeconds(2));
        shelf.answer(event -> event.entity().id().equals("good")
                ? Outcome.applied()
                : Outcome.failed(new IllegalStateException("bad")));

        fanout.rebuilds().start("child");
        time.pass(UNDECIDED.plusMinutes(2));

        Rebuild end = fanout.rebuilds()
                .await("child", Duration.ofSeconds(1), progress -> {})
                .orElseThrow();
        assertThat(end.state()).isEqualTo(Rebuild.State.DONE);
        assertThat(end.parked()).isEqualTo(2);
    }

    @Test
    void a_small_copy_whose_store_is_down_parks_nothing_and_does_not_take_over() {
        Shelf shelf = new Shelf();
        start(child -> child.selfGated(shelf));
        List.of("1", "2", "3").forEach(id -> FailingScene.appendTo(fanout, id));
        time.pass(Duration.ofSeconds(2));
        shelf.open(1);
        shelf.copy(1).answer(event -> Outcome.failed(new IllegalStateException("down")));

        fanout.rebuilds().start("child", Option.BESIDE);
        time.pass(UNDECIDED.plusMinutes(2));

        assertThat(shelf.copy(1).told()).isNotEmpty();
        assertThat(shelf.serving).isZero();
    }

    @Test
    void a_rebuild_parks_nothing_behind_a_broken_event_that_a_parent_keeps_out() throws Exception {
        Shelf shelf = new Shelf();
        fanout = Fanout.builder(store).settings(Settings.defaults().slabRecords(SLAB)).stream(
                        "assets", s -> s.entities("asset"))
                .stream("copies", s -> s)
                .child("parent", c -> c.of("assets").filter(Filter.type("changed")).stream("copies"))
                .child("child", c -> c.of("copies").selfGated(shelf))
                .build();
        fanout.start();
        FailingScene.appendTo(fanout, "bad");
        for (int i = 0; i < 3 * SLAB; i++) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("asset", "bad").event("secret", null)));
        }
        time.pass(Duration.ofSeconds(10));
        shelf.answer(event -> Outcome.park("bad"));
        fanout.rebuilds().start("child");
        time.pass(Duration.ofSeconds(10));
        shelf.answer(event -> Outcome.applied());
        fanout.children().requeue("child");
        time.pass(Duration.ofSeconds(10));
        assertThat(shelf.contents()).containsEntry("bad", List.of(1L));
    }

    private void assertOthersPass() {
        for (int i = 0; i < 5 * SLAB; i++) {
            FailingScene.appendTo(fanout, "broken-" + i % 2);
        }
        Appended good = FailingScene.appendTo(fanout, "good");

        assertThat(fanout.awaitApplied("child", good, Duration.ofSeconds(5))).isEqualTo(Applied.APPLIED);
        time.pass(Duration.ofMinutes(1));
        assertThat(fanout.children().parked("child")).hasSize(2);
        assertThat(fanout.status().isDrained()).isTrue();
    }
}
