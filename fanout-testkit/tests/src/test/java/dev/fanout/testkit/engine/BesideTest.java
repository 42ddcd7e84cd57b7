// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Progress;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Copies of a derived store that are filled while another one serves. */
@Timeout(120)
@Tag("long")
class BesideTest extends ShelfScene {

    @Test
    void a_copy_is_filled_beside_takes_over_and_the_old_one_is_dropped() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 20, 5);
        awaitDrained(fanout);
        List<Progress> seen = new ArrayList<>();
        fanout.rebuilds().start("shelf", Option.BESIDE);
        changeMany(fanout, 20, 2);
        fanout.rebuilds().await("shelf", LONG, seen::add);
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);

        assertThat(shelf.resets).isZero();
        assertThat(shelf.dropped).isTrue();
        assertThat(shelf.serving).isEqualTo(1);
        assertThat(listed(fanout, "shelf").generation()).isEqualTo(1);
        assertThat(fanout.children().list()).extracting(Child::name).doesNotContain("shelf@1");
        Appended last = change(fanout, "a1");
        assertThat(fanout.awaitApplied("shelf", last, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(shelf.copy(1).contents()).isEqualTo(everything());
        assertThat(shelf.contents().get("a1")).doesNotContain(last.version());
        assertThat(seen)
                .isNotEmpty()
                .last()
                .satisfies(end -> assertThat(end.over()).isTrue());
    }

    /** What can't be taken back was done when the child had it; what the child had to set aside, too, nobody has seen to. */
    @Test
    void what_a_copy_has_set_aside_is_new_only_if_the_child_had_set_it_aside_too() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 10, 1);
        awaitDrained(fanout);
        CountDownLatch release = new CountDownLatch(1);
        Shelf copy = (Shelf) shelf.open(1);
        copy.answer(event -> {
            if (event.entity().id().equals("a0")) {
                hold(release);
            }
            return event.version() > 1 ? Outcome.park("not here") : Outcome.applied();
        });
        shelf.answer(event -> event.type().equals("broken") ? Outcome.park("nowhere") : Outcome.applied());
        fanout.rebuilds().start("shelf", Option.BESIDE);
        for (int i = 1; i < 10; i++) {
            append(fanout, Append.to("asset", "a" + i).event(i % 2 == 0 ? "broken" : "asset.changed", Map.of()));
        }
        // those in the partition that is held up are set aside when it goes on
        await().atMost(LONG).until(() -> fanout.children().parked("shelf@1").size() >= 4);
        fanout.rebuilds().forceSwitch("shelf");
        release.countDown();
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);
        await().atMost(LONG).until(() -> fanout.children().parked("shelf").size() == 9);

        copy.answer(event -> Outcome.applied());
        int before = copy.told().size();
        fanout.children().requeue("shelf");
        await().atMost(LONG).until(() -> fanout.children().parked("shelf").isEmpty());
        assertThat(copy.told().subList(before, before + 9))
                .allSatisfy(event -> assertThat(event.replayed())
                        .as(event.toString())
                        .isNotEqualTo(event.type().equals("broken")));
    }

    @Test
    void attached_again_a_child_fills_the_copy_that_readers_use() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        change(fanout, "a1");
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf", Option.BESIDE);
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);

        fanout.children().detach("shelf");
        // or the owner of before may deliver the next event, too
        await().atMost(LONG).until(() -> isUnowned("shelf"));
        fanout.children().attach("shelf");
        Appended last = change(fanout, "a1");
        assertThat(fanout.awaitApplied("shelf", last, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(listed(fanout, "shelf").generation()).isEqualTo(shelf.serving);
        assertThat(shelf.copy(shelf.serving).contents()).isEqualTo(everything());

        fanout.rebuilds().start("shelf", Option.DRILL);
        assertThat(ended(fanout).cause()).isEmpty();
        assertThat(shelf.copy(shelf.serving).dropped).isFalse();
    }

    private boolean isUnowned(String child) {
        return Storage.of(database.connect()).leases().survey().leases().stream()
                .filter(held -> held.resource().startsWith("child/" + child))
                .allMatch(held -> held.node().isEmpty());
    }

    /** Accepted, the child would stand still for ever: it gets nothing until its store is empty. */
    @Test
    void a_copy_that_can_not_be_emptied_is_not_rebuilt_in_place() throws Exception {
        Fanout<MemoryTransaction> fanout = started(b ->
                b.settings(BRISK).child("shelf", c -> c.of("assets").selfGated(new Lambdas(shelf))));
        change(fanout, "a1");
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf");
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);
        fanout.rebuilds().start("shelf", Option.BESIDE);
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);

        assertThatThrownBy(() -> fanout.rebuilds().start("shelf"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("shelf", "open(..)", "reset()");
        Appended last = change(fanout, "a1");
        assertThat(fanout.awaitApplied("shelf", last, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(shelf.copy(1).contents()).isEqualTo(everything());
    }

    /** Opens its copies as functions, which have no {@code reset()}. */
    private record Lambdas(Shelf shelf) implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) {
            return shelf.apply(event);
        }

        @Override
        public void reset() {
            shelf.reset();
        }

        @Override
        public Projection open(int generation) throws Exception {
            Projection copy = shelf.open(generation);
            return event -> copy.apply(event);
        }
    }

    /** Opens a copy after some refusals of either kind. */
    private record Reluctant(Shelf shelf, AtomicInteger refusals) implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) {
            return shelf.apply(event);
        }

        @Override
        public @Nullable Projection open(int generation) {
            int left = refusals.getAndDecrement();
            if (left > 0 && left % 2 == 0) {
                throw new IllegalStateException("no room");
            }
            return left > 0 ? null : shelf.open(generation);
        }
    }

    /** No event is to blame for it, and none is set aside. */
    @Test
    void a_copy_that_can_not_be_opened_is_waited_for() throws Exception {
        Reluctant projection = new Reluctant(shelf, new AtomicInteger(5));
        Fanout<MemoryTransaction> fanout = started(
                b -> b.settings(BRISK).child("shelf", c -> c.of("assets").selfGated(projection)));
        changeMany(fanout, 5, 1);
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf", Option.BESIDE);
        Rebuild done = ended(fanout);
        assertThat(done.state()).isEqualTo(State.DONE);
        assertThat(done.parked()).isZero();
        assertThat(shelf.copy(1).contents()).isEqualTo(everything());
    }

    @Test
    void a_copy_that_is_called_off_is_dropped_and_the_child_does_not_notice() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 10, 5);
        awaitDrained(fanout);
        CountDownLatch release = new CountDownLatch(1);
        ((Shelf) shelf.open(1)).answer(event -> {
            hold(release);
            return Outcome.applied();
        });
        fanout.rebuilds().start("shelf", Option.BESIDE);
        assertThatThrownBy(() -> fanout.rebuilds().start("shelf"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("shelf", "BESIDE");
        Appended during = change(fanout, "a1");
        assertThat(fanout.awaitApplied("shelf", during, LONG)).isEqualTo(Applied.APPLIED);
        fanout.rebuilds().cancel("shelf");
        release.countDown();

        assertThat(ended(fanout).state()).isEqualTo(State.CANCELLED);
        assertThat(shelf.copy(1).dropped).isTrue();
        assertThat(shelf.dropped).isFalse();
        change(fanout, "a1");
        awaitDrained(fanout);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    @Test
    void a_drill_says_what_differs_from_the_history_and_marks_the_child() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 30, 4);
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf", Option.DRILL);
        changeMany(fanout, 30, 2);
        Rebuild equal = ended(fanout);
        assertThat(equal.state()).isEqualTo(State.DONE);
        assertThat(equal.cause()).isEmpty();
        assertThat(shelf.copy(1).dropped).isTrue();
        assertThat(listed(fanout, "shelf").needsRebuild()).isFalse();
        assertThat(listed(fanout, "shelf").generation()).isZero();

        awaitDrained(fanout);
        shelf.forget("a7");
        fanout.rebuilds().start("shelf", Option.DRILL);
        assertThat(ended(fanout).cause().orElseThrow()).startsWith("1 of 30 ").endsWith("default/asset/a7");
        assertThat(listed(fanout, "shelf").needsRebuild()).isTrue();
        fanout.rebuilds().start("shelf");
        ended(fanout);
        assertThat(listed(fanout, "shelf").needsRebuild()).isFalse();
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    /** Nothing is delivered before it serves, so nothing else opens it. */
    @Test
    void a_copy_of_a_child_that_has_had_nothing_yet_serves_and_gets_what_comes() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        fanout.rebuilds().start("shelf", Option.BESIDE);
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);
        assertThat(fanout.awaitApplied("shelf", change(fanout, "a1"), LONG)).isEqualTo(Applied.APPLIED);
        assertThat(shelf.copy(1).contents()).isEqualTo(everything());
    }

    @Test
    void a_drill_of_a_child_that_has_had_nothing_finds_nothing() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        append(fanout, Append.to("order", "o1").event("order.changed", Map.of()).historyOnly());
        fanout.rebuilds().start("shelf", Option.DRILL);
        Rebuild end = ended(fanout);
        assertThat(end.state()).isEqualTo(State.DONE);
        assertThat(end.cause()).isEmpty();
    }
}
