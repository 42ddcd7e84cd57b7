// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An entity that was set aside: what becomes of its later events, and of what people ask for it. */
@Tag("long")
class ParkedEntityTest extends FailingScene {

    @Test
    void a_reviewed_discard_covers_nothing_that_is_parked_later() {
        start(this::plain);
        park("e3");
        var review = EngineAccess.of(fanout.children()).reviewParked("search", null, null);
        time.pass(Duration.ofSeconds(1));
        append("e3");
        time.pass(Duration.ofSeconds(1));
        assertThat(EngineAccess.of(fanout.children())
                        .searchParked("search", "", "E3", "", "", 9)
                        .entities())
                .extracting(ParkedEntity::waiting)
                .containsExactly(2L);
        broken.clear();

        assertThat(EngineAccess.of(fanout.children()).discardReviewed("search", null, null, review.token()))
                .hasValue(1);
        time.pass(Duration.ofSeconds(2));

        assertThat(parked()).isEmpty();
        assertThat(versionsOf("e3")).endsWith(2L);
        assertThat(fanout.status().children().get(0).discarded()).isOne();
    }

    @Test
    void later_events_of_a_parked_entity_queue_up_behind_it_and_come_in_order_when_it_is_requeued() {
        start(this::plain);
        park("e3");
        for (int i = 0; i < 20; i++) {
            append("e3");
        }
        time.pass(Duration.ofSeconds(1));
        assertThat(parked().get(0).waiting()).isEqualTo(21);
        assertThat(versionsOf("e3")).containsOnly(1L);

        broken.clear();
        requeue();
        time.pass(Duration.ofSeconds(2));

        assertThat(parked()).isEmpty();
        assertThat(lastVersionsOf("e3", 21)).isSorted().endsWith(21L);
        append("e3");
        time.pass(Duration.ofSeconds(1));
        assertThat(versionsOf("e3")).endsWith(22L);
        assertDrained();
    }

    @Test
    void an_entity_that_fails_again_when_requeued_is_parked_with_the_new_cause_and_without_what_succeeded() {
        start(this::plain);
        park("e3");
        for (int i = 0; i < 5; i++) {
            append("e3");
        }
        time.pass(Duration.ofSeconds(1));
        broken.clear();
        deliveries.answer(event -> event.version() < 4
                ? Outcome.applied()
                : Outcome.failed(new IllegalStateException("version " + event.version())));

        requeue();
        time.pass(Duration.ofSeconds(2));

        ParkedEntity left = parked().get(0);
        assertThat(left.version()).isEqualTo(4);
        assertThat(left.cause()).contains("version 4");
        assertThat(left.waiting()).isEqualTo(3);
        assertDrained();
    }

    @Test
    void a_transactional_child_keeps_what_succeeded_of_a_requeue_that_fails_and_blames_what_failed() {
        start(c -> c.of("assets").fromBeginning().transactional(deliveries.inTransaction()));
        park("e3");
        for (int i = 0; i < 5; i++) {
            append("e3");
        }
        time.pass(Duration.ofSeconds(1));
        broken.clear();
        deliveries.answer(
                event -> event.version() < 4 ? Outcome.applied() : Outcome.park("version " + event.version()));

        requeue();
        time.pass(Duration.ofSeconds(2));

        ParkedEntity left = parked().get(0);
        assertThat(left.version()).isEqualTo(4);
        assertThat(left.cause()).contains("version 4");
        assertThat(left.waiting()).isEqualTo(3);
        assertThat(database.row("copy of e3")).contains("123");
        assertDrained();
    }

    @Test
    void what_is_asked_while_a_requeue_fails_is_carried_out_after_it() {
        start(this::plain);
        park("e3");
        broken.clear();
        boolean[] first = {true};
        deliveries.answer(event -> {
            if (first[0]) {
                first[0] = false;
                requeue();
                return Outcome.failed(new IllegalStateException("not yet mended"));
            }
            return Outcome.applied();
        });

        requeue();
        time.pass(Duration.ofSeconds(2));

        assertThat(parked()).isEmpty();
        assertDrained();
    }

    @Test
    void what_is_discarded_is_counted_and_later_events_flow_again() {
        start(this::plain);
        park("e3");
        append("e3");
        time.pass(Duration.ofSeconds(1));

        fanout.children().discard("search", entity("e3"));
        time.pass(Duration.ofSeconds(2));
        broken.clear();
        append("e3");
        time.pass(Duration.ofSeconds(2));

        assertThat(parked()).isEmpty();
        assertThat(status().discarded()).isEqualTo(2);
        assertThat(versionsOf("e3")).endsWith(3L);
        assertDrained();
    }

    @Test
    void a_thousand_parked_entities_do_not_hold_up_one_good_event() {
        start(this::plain);
        deliveries.answer(event -> event.entity().id().startsWith("bad") ? Outcome.park("bad") : Outcome.applied());
        for (int i = 0; i < 1_000; i++) {
            append("bad" + i);
        }
        append("good");
        time.pass(Duration.ofSeconds(1));

        assertThat(parked()).hasSize(1_000);
        assertThat(versionsOf("good")).containsExactly(1L);
        int before = deliveries.count();
        append("good");
        assertThat(time.passUntil(() -> deliveries.count() > before, HOUR)).isLessThan(Duration.ofMillis(50));
        assertDrained();
    }

    /** Others do not wait for the verdict either, however much of the log is the failing entity's. */
    @Test
    void an_entity_that_keeps_failing_and_has_more_events_than_a_slab_holds_up_no_other() {
        start(this::plain);
        broken.add("e3");
        broken.add("e4");
        for (int i = 0; i < 10_000; i++) {
            append(i % 2 == 0 ? "e3" : "e4");
        }
        for (int i = 0; i < 10; i++) {
            Appended good = append("good");
            assertThat(fanout.awaitApplied("search", good, Duration.ofSeconds(2)))
                    .isEqualTo(Applied.APPLIED);
        }
        assertThat(parked()).isEmpty();

        keepAppending(60, "good");
        assertThat(parked()).extracting(ParkedEntity::waiting).containsExactly(5_000L, 5_000L);
        assertDrained();
    }

    /** Who fails where others pass a held entity is tried again there: nothing else may be left that could succeed. */
    @Test
    void after_an_outage_all_that_failed_behind_a_broken_entity_comes_and_that_one_is_parked() {
        start(this::plain);
        broken.add("e3");
        down = true;
        appendMany("e3", 5_000);
        appendToEach(150);
        time.pass(Duration.ofMinutes(1));
        down = false;
        time.pass(Duration.ofMinutes(5));

        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e3"));
        assertThat(applied()).isEqualTo(149);
        assertDrained();
    }

    @Test
    void very_many_broken_entities_behind_one_that_fills_the_log_hold_up_no_good_one() {
        start(this::plain);
        broken.add("bad");
        appendMany("bad", 5_000);
        IntStream.range(0, 170).filter(i -> i % 8 != 0).forEach(i -> broken.add("e" + i));
        appendToEach(170);
        keepAppending(300, "good");

        assertThat(versionsOf("good")).hasSize(300);
        assertThat(parked()).hasSize(1 + 148);
        assertDrained();
    }

    @Test
    void after_a_crash_of_the_database_what_had_passed_a_broken_entity_is_passed_over_quickly() {
        start(this::plain);
        broken.add("bad");
        appendMany("bad", 5_000);
        for (int i = 0; i < 25; i++) {
            appendMany("good" + i, 1_000);
        }
        time.passUntil(() -> versionsOf("good24").size() == 1_000, HOUR);
        database.flush();
        database.crash(0);
        database.restart();

        append("late");
        assertThat(time.passUntil(() -> versionsOf("late").size() == 1, HOUR)).isLessThan(Duration.ofSeconds(15));
    }

    /** They took all hands of each attempt: a slow child is given little at a time. */
    @Test
    void entities_that_take_half_a_minute_to_fail_leave_time_for_others() {
        start(this::plain);
        deliveries.answer(event -> {
            if (event.entity().id().equals("good")) {
                return Outcome.applied();
            }
            time.pass(Duration.ofSeconds(30));
            return Outcome.failed(new IllegalStateException("no answer"));
        });
        appendToEach(5);
        VirtualPlatform world = time.another();
        for (int i = 0; i < 20; i++) {
            world.schedule(Duration.ofSeconds(60 + i), () -> append("good"));
        }
        time.pass(Duration.ofMinutes(15));

        assertThat(versionsOf("good")).hasSize(20);
        assertThat(parked()).hasSize(5);
        assertDrained();
    }

    @Test
    void a_broken_entity_is_parked_though_a_newer_event_of_it_is_tried_each_time() {
        start(child -> plain(child).latestOnly());
        broken.add("e3");
        for (int i = 0; i < 300; i++) {
            append("e3");
            append("good");
            time.pass(Duration.ofSeconds(1));
        }
        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e3"));
        assertThat(versionsOf("good")).hasSize(300);
        assertDrained();
    }

    @Test
    void a_latest_only_child_skips_a_broken_event_that_a_newer_one_replaces() {
        start(child -> plain(child).latestOnly());
        deliveries.answer(event -> event.version() < 4 ? Outcome.park("invalid") : Outcome.applied());
        append("e3");
        time.pass(Duration.ofSeconds(3));
        appendMany("e3", 2);
        time.pass(Duration.ofSeconds(3));
        assertThat(parked()).extracting(ParkedEntity::waiting).containsExactly(3L);
        assertThat(parked()).extracting(ParkedEntity::version).containsExactly(3L);

        append("e3");
        time.pass(Duration.ofSeconds(3));

        assertThat(parked()).isEmpty();
        assertThat(versionsOf("e3")).as("attempted versions").containsExactly(1L, 3L, 4L);
        assertThat(status().skipped()).isEqualTo(3);
        assertDrained();
    }

    private void appendMany(String id, int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(tx, Append.to("asset", id).event("changed", null));
            }
            tx.commit();
        }
    }

    @Test
    void a_requeue_that_takes_minutes_holds_up_no_other_and_no_call_takes_longer_than_it_may() {
        start(this::plain);
        park("e3");
        for (int i = 0; i < 10_000; i++) {
            append("e3");
        }
        time.pass(Duration.ofSeconds(5));
        broken.clear();
        Map<Long, Long> appended = new HashMap<>();
        List<Duration> waits = new ArrayList<>();
        deliveries.answer(event -> {
            time.pass(Duration.ofMillis(20));
            if (event.entity().id().equals("good")) {
                waits.add(Duration.ofNanos(time.nanoTime() - appended.get(event.version())));
            }
            return Outcome.applied();
        });
        VirtualPlatform world = time.another();
        for (int i = 1; i <= 20; i++) {
            world.schedule(Duration.ofSeconds(5L * i), () -> {
                long now = time.nanoTime();
                appended.put(append("good").version(), now);
            });
        }
        requeue();
        time.pass(Duration.ofMinutes(5));
        assertThat(waits).hasSize(20).allSatisfy(wait -> assertThat(wait).isLessThan(Duration.ofSeconds(4)));
        assertThat(parked()).isEmpty();
        assertThat(lastVersionsOf("e3", 10_001)).isSorted().doesNotHaveDuplicates();
        assertDrained();
    }

    @Test
    void waiting_for_a_parked_entity_is_answered_honestly() {
        start(this::plain);
        park("e3");
        Appended later = append("e3");
        time.pass(Duration.ofSeconds(1));

        assertThat(fanout.awaitApplied("search", later, Duration.ZERO)).isEqualTo(Applied.PARKED);
    }

    @Test
    void waiting_for_a_list_reports_a_parked_entity_at_any_place() {
        start(this::plain);
        park("e3");
        Appended first = append("e1");
        Appended parked = append("e3");
        Appended last = append("e2");
        Duration timeout = Duration.ofSeconds(10);

        assertThat(fanout.awaitApplied("search", timeout, List.of(parked, first, last)))
                .isEqualTo(Applied.PARKED);
        assertThat(fanout.awaitApplied("search", timeout, List.of(first, last, parked)))
                .isEqualTo(Applied.PARKED);
        assertThat(fanout.awaitApplied("search", timeout, List.of(first, last))).isEqualTo(Applied.APPLIED);
        assertThat(fanout.awaitApplied("search", timeout, List.of())).isEqualTo(Applied.APPLIED);
    }

    @Test
    void a_slow_requeue_of_all_does_not_race_with_parking() {
        start(this::plain);
        for (int i = 0; i < 30; i++) {
            broken.add("e" + i);
        }
        deliveries.answer(event -> broken.contains(event.entity().id()) ? Outcome.park("no") : Outcome.applied());
        appendToEach(40);
        time.pass(Duration.ofSeconds(1));
        Random random = new Random(5);
        for (int i = 0; i < 200; i++) {
            broken.remove("e" + random.nextInt(30));
            append("e" + random.nextInt(40));
            if (i % 20 == 0) {
                requeue();
            }
            time.pass(Duration.ofMillis(random.nextInt(300)));
        }
        broken.clear();
        requeue();
        time.pass(Duration.ofSeconds(5));

        assertThat(parked()).isEmpty();
        assertThat(applied()).isEqualTo(240);
        assertEachVersionAppliedInOrder();
        assertDrained();
    }
}
