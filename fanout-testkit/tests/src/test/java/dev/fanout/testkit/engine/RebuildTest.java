// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Filter;
import dev.fanout.HistoryNeededException;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.CommitFate;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Derived stores that are made again from the history. */
@Timeout(120)
@Tag("long")
class RebuildTest extends ShelfScene {

    @Test
    void a_store_is_emptied_and_gets_all_of_each_entity_once_in_order() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 30, 7);
        awaitDrained(fanout);
        shelf.spoil();

        assertThat(fanout.rebuilds().latest("shelf")).isEmpty();
        fanout.rebuilds().start("shelf");
        Rebuild end = ended(fanout);

        assertThat(shelf.contents()).isEqualTo(everything());
        assertThat(end.state()).isEqualTo(State.DONE);
        assertThat(end.examined()).isEqualTo(210);
        assertThat(end.applied()).isEqualTo(210);
        assertThat(end.progress().share()).isEqualTo(1);
        assertThat(listed(fanout, "shelf").needsRebuild()).isFalse();
        change(fanout, "a1");
        awaitDrained(fanout);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    @Test
    void appends_go_on_and_come_after_what_was_there_before() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 20, 5);
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf");
        changeMany(fanout, 25, 5);
        ended(fanout);
        awaitDrained(fanout);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    @Test
    void an_event_whose_transaction_was_open_all_the_time_is_not_missed() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 5, 2);
        awaitDrained(fanout);
        try (MemoryTransaction open = database.begin()) {
            fanout.append(open, Append.to("asset", "late").event("asset.changed", Map.of()));
            fanout.append(open, Append.to("asset", "a1").event("asset.changed", Map.of()));
            fanout.rebuilds().start("shelf");
            ended(fanout);
            assertThat(shelf.contents()).isEqualTo(everything());
            open.commit();
        }
        versions.put("late", 1L);
        versions.put("a1", 3L);
        await().atMost(LONG).until(() -> shelf.contents().equals(everything()));
    }

    @Test
    void commits_that_are_lost_or_whose_answers_are_cost_repeats_and_no_event() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 40, 6);
        awaitDrained(fanout);
        fanout.rebuilds().start("shelf");
        AtomicInteger commits = new AtomicInteger();
        database.commits(() -> switch (commits.incrementAndGet() % 9) {
            case 3 -> CommitFate.ROLLED_BACK;
            case 7 -> CommitFate.COMMITTED;
            default -> CommitFate.ANSWERED;
        });
        Rebuild end = ended(fanout);
        database.commits(() -> CommitFate.ANSWERED);

        assertThat(end.state()).isEqualTo(State.DONE);
        awaitDrained(fanout);
        Map<String, List<Long>> told = new TreeMap<>();
        shelf.contents()
                .forEach((id, all) -> told.put(id, all.stream().distinct().toList()));
        assertThat(told).isEqualTo(everything());
    }

    @Test
    void a_child_below_gets_what_the_filters_on_the_way_let_through() throws Exception {
        Fanout<MemoryTransaction> fanout =
                started(b -> b.stream("audit", s -> s.partitions(2)).stream("other", s -> s.entities("thing"))
                        .child("to-audit", c -> c.of("assets").filter(Filter.type("asset.*")).stream("audit"))
                        .filter("even", event -> event.version() % 2 == 0)
                        .child("shelf", c -> c.of("audit").filter("even").selfGated(shelf)));
        for (int i = 0; i < 6; i++) {
            append(fanout, Append.to("asset", "x").event(i == 3 ? "note" : "asset.changed", Map.of()));
        }
        append(fanout, Append.to("asset", "y").event("asset.changed", Map.of()).historyOnly());
        append(fanout, Append.to("asset", "y").event("asset.changed", Map.of()).historyOnly());
        append(fanout, Append.to("thing", "z").event("asset.changed", Map.of()));
        append(fanout, Append.to("thing", "z").event("asset.changed", Map.of()));
        awaitDrained(fanout);
        Map<String, List<Long>> live = shelf.contents();
        assertThat(live).isEqualTo(Map.of("x", List.of(2L, 6L)));

        fanout.rebuilds().start("shelf");
        ended(fanout);
        assertThat(shelf.contents()).isEqualTo(live);
    }

    /** Guards against this failure: a rebuild swallowed the exception and froze at a batch boundary. */
    @Test
    void an_event_that_fails_is_set_aside_with_its_cause_and_the_rebuild_ends_with_a_report() throws Exception {
        List<Rebuild> heard = new CopyOnWriteArrayList<>();
        Fanout<MemoryTransaction> fanout = started(
                b -> b.child("shelf", c -> c.of("assets").selfGated(shelf)).listener(new FanoutListener() {
                    @Override
                    public void rebuilding(Rebuild rebuild) {
                        heard.add(rebuild);
                    }
                }));
        changeMany(fanout, 40, 3);
        awaitDrained(fanout);
        shelf.answer(event -> {
            if (event.entity().id().equals("a7") && event.version() > 1) {
                throw new IllegalArgumentException("no sevens");
            }
            return Outcome.applied();
        });
        fanout.rebuilds().start("shelf");
        Rebuild end = ended(fanout);

        assertThat(end.state()).isEqualTo(State.DONE);
        assertThat(end.parked()).isEqualTo(1);
        assertThat(end.cause().orElseThrow()).contains("no sevens");
        await().atMost(LONG).untilAsserted(() -> assertThat(heard).last().isEqualTo(end));
        assertThat(shelf.contents().get("a7")).containsExactly(1L);
        assertThat(fanout.children().parked("shelf").get(0).waiting()).isEqualTo(2);

        change(fanout, "a7");
        awaitDrained(fanout);
        shelf.answer(event -> Outcome.applied());
        fanout.children().requeue("shelf");
        await().atMost(LONG).until(() -> shelf.contents().equals(everything()));
        assertThat(fanout.children().parked("shelf")).isEmpty();
    }

    @Test
    void what_a_rebuild_has_set_aside_is_a_replay_when_it_comes_again_too() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 2, 2);
        awaitDrained(fanout);
        shelf.answer(event -> event.entity().id().equals("a0") ? Outcome.park("not now") : Outcome.applied());
        fanout.rebuilds().start("shelf");
        ended(fanout);
        change(fanout, "a0");
        awaitDrained(fanout);

        shelf.answer(event -> Outcome.applied());
        fanout.children().requeue("shelf");
        await().atMost(LONG).until(() -> shelf.contents().equals(everything()));
        assertThat(shelf.told()).last().satisfies(last -> {
            assertThat(last.version()).isEqualTo(3);
            assertThat(last.replayed()).isFalse();
        });
        assertThat(shelf.told().subList(shelf.told().size() - 3, shelf.told().size() - 1))
                .allMatch(Event::replayed);
    }

    /** Guards against this failure: a rebuild fired side effects again. */
    @Test
    void what_cant_be_taken_back_is_not_done_again_unless_asked() throws Exception {
        List<Event> mails = new CopyOnWriteArrayList<>();
        Fanout<MemoryTransaction> fanout =
                started(b -> b.child("shelf", c -> c.of("assets").selfGated(shelf))
                        .child(
                                "mails",
                                c -> c.of("assets").projection(event -> {
                                    mails.add(event);
                                    return Outcome.applied();
                                })));
        changeMany(fanout, 3, 2);
        awaitDrained(fanout);

        assertThatThrownBy(() -> fanout.rebuilds().start("mails"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("mails", "reset()", "SIDE_EFFECTS");
        fanout.rebuilds().start("shelf");
        ended(fanout);
        assertThat(shelf.told()).hasSize(12);
        assertThat(shelf.told().subList(0, 6)).noneMatch(Event::replayed);
        assertThat(shelf.told().subList(6, 12)).allMatch(Event::replayed);
        assertThat(mails).hasSize(6);

        fanout.rebuilds().start("mails", Option.SIDE_EFFECTS);
        fanout.rebuilds().await("mails", LONG, progress -> {});
        assertThat(mails).hasSize(12).noneMatch(Event::replayed);
    }

    @Test
    void a_parked_event_is_new_once_and_all_others_are_replays_also_after_a_reattachment() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        shelf.answer(event -> event.entity().id().equals("a0") ? Outcome.park("not now") : Outcome.applied());
        changeMany(fanout, 3, 2);
        awaitDrained(fanout);
        shelf.answer(event -> Outcome.applied());
        int before = shelf.told().size();

        fanout.rebuilds().start("shelf");
        ended(fanout);
        fanout.rebuilds().start("shelf");
        ended(fanout);
        fanout.children().detach("shelf");
        fanout.children().attach("shelf");
        fanout.rebuilds().start("shelf");
        ended(fanout);
        assertThat(shelf.contents()).isEqualTo(everything());
        assertThat(shelf.told().subList(before, shelf.told().size()))
                .hasSize(18)
                .filteredOn(event -> !event.replayed())
                .extracting(event -> event.entity().id() + " v" + event.version())
                .containsExactly("a0 v1", "a0 v2");
    }

    /** Guards against this failure: it came from the log once more, as if it were new. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void what_had_passed_a_held_entity_is_a_replay_when_it_comes_again(boolean beside) throws Exception {
        Fanout<MemoryTransaction> fanout = started(b -> b.settings(BRISK.attempts(Integer.MAX_VALUE))
                .child("shelf", c -> c.of("assets").selfGated(shelf)));
        holdBack(fanout, "a0");

        fanout.rebuilds().start("shelf", beside ? new Option[] {Option.BESIDE} : new Option[0]);
        ended(fanout);
        Shelf now = beside ? shelf.copy(1) : shelf;
        shelf.answer(event -> Outcome.applied());
        now.answer(event -> Outcome.applied());
        awaitDrained(fanout);

        assertThat(now.contents()).isEqualTo(everything());
        assertThat(asNew(shelf, now)).isEqualTo(everything());
    }

    @Test
    void what_had_passed_a_held_entity_is_a_replay_after_rebuilds_that_were_called_off_too() throws Exception {
        Fanout<MemoryTransaction> fanout = started(b -> b.settings(BRISK.attempts(Integer.MAX_VALUE))
                .child("shelf", c -> c.of("assets").selfGated(shelf)));
        holdBack(fanout, "a0");
        for (int i = 0; i < 3; i++) {
            fanout.rebuilds().start("shelf");
            fanout.rebuilds().cancel("shelf");
        }
        shelf.answer(event -> Outcome.applied());
        awaitDrained(fanout);
        assertThat(asNew(shelf)).isEqualTo(everything());
    }

    /** The step that would have said so is refused: another attachment has followed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void what_was_being_delivered_when_an_attachment_ended_is_a_replay_when_it_comes_again(boolean beside)
            throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 5, 1);
        awaitDrained(fanout);
        CountDownLatch delivering = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        shelf.answer(event -> {
            if (event.version() == 2) {
                delivering.countDown();
                hold(release);
            }
            return Outcome.applied();
        });
        change(fanout, "a1");
        delivering.await();
        fanout.rebuilds().start("shelf", beside ? new Option[] {Option.BESIDE} : new Option[0]);
        await().atMost(LONG).until(() -> !beside || listed(fanout, "shelf").generation() == 1);
        release.countDown();
        ended(fanout);
        awaitDrained(fanout);

        Shelf now = beside ? shelf.copy(1) : shelf;
        assertThat(now.contents()).isEqualTo(everything());
        assertThat(asNew(shelf, now)).isEqualTo(everything());
    }

    /** Changes many assets, of which one fails, and waits until all others have passed it. */
    private void holdBack(Fanout<MemoryTransaction> fanout, String id) throws Exception {
        shelf.answer(event -> event.entity().id().equals(id)
                ? Outcome.failed(new IllegalStateException("not now"))
                : Outcome.applied());
        change(fanout, id);
        for (int i = 1; i < 20; i++) {
            assertThat(fanout.awaitApplied("shelf", change(fanout, "a" + i), LONG))
                    .isEqualTo(Applied.APPLIED);
        }
    }

    /** What took effect as new. */
    private static Map<String, List<Long>> asNew(Shelf... copies) {
        Map<String, List<Long>> found = new TreeMap<>();
        Stream.of(copies)
                .distinct()
                .flatMap(copy -> copy.acknowledged().stream())
                .filter(event -> !event.replayed())
                .forEach(event -> found.computeIfAbsent(event.entity().id(), id -> new ArrayList<>())
                        .add(event.version()));
        return found;
    }

    /** Guards against this failure: who waited for a child that was being rebuilt timed out for ever. */
    @Test
    void a_rebuild_that_is_called_off_leaves_the_child_going_and_marked() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 20, 3);
        awaitDrained(fanout);
        CountDownLatch filling = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        shelf.answer(event -> {
            filling.countDown();
            hold(release);
            return Outcome.applied();
        });
        fanout.rebuilds().start("shelf");
        filling.await();
        Appended during = change(fanout, "a1");
        assertThat(fanout.awaitApplied("shelf", during, LONG)).isEqualTo(Applied.REBUILDING);
        assertThat(fanout.rebuilds().start("shelf").state())
                .as("one at a time: it goes on")
                .isEqualTo(State.FILLING);
        assertThat(fanout.rebuilds().cancel("shelf")).isTrue();
        assertThat(fanout.rebuilds().cancel("shelf")).isFalse();
        release.countDown();

        assertThat(ended(fanout).state()).isEqualTo(State.CANCELLED);
        Appended after = change(fanout, "new");
        assertThat(fanout.awaitApplied("shelf", after, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(listed(fanout, "shelf").needsRebuild()).isTrue();
    }

    @Test
    void history_that_a_child_needs_is_pruned_by_force_alone_and_missed_from_then_on() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        changeMany(fanout, 5, 4);
        awaitDrained(fanout);
        assertThatThrownBy(() -> fanout.rebuilds().pruneHistory(Duration.ZERO, false))
                .isInstanceOf(HistoryNeededException.class)
                .hasMessageContainingAll("search", "shelf");
        assertThat(fanout.rebuilds().pruneHistory(Duration.ofSeconds(Long.MAX_VALUE), false))
                .as("nothing is that old")
                .isZero();
        assertThat(fanout.rebuilds().pruneHistory(Duration.ZERO, true))
                .as("the log keeps all of it")
                .isZero();
        // a partition always keeps its last one
        fanout.status().children().stream()
                .filter(one -> one.child().equals("shelf"))
                .forEach(one -> database.removeRecords(new StreamPartition(1, one.partition()), 0, one.head() - 1));
        assertThat(fanout.rebuilds().pruneHistory(Duration.ZERO, true)).isEqualTo(15);

        assertThat(listed(fanout, "shelf").historyFrom()).isPresent();
        assertThat(fanout.status().historyFrom())
                .isEqualTo(listed(fanout, "shelf").historyFrom());
        assertThatThrownBy(() -> fanout.rebuilds().start("shelf"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("shelf", "pruned", "INCOMPLETE");
        fanout.rebuilds().start("shelf", Option.INCOMPLETE);
        assertThat(ended(fanout).state()).isEqualTo(State.DONE);
        assertThat(shelf.contents().values()).hasSize(5).allMatch(List.of(4L)::equals);
    }
}
