// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.PartitionFunction;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the event that is at fault is set aside, and no call begins that should not, in whichever way a child is called. */
@Tag("long")
class BlameTest extends FailingScene {

    private long poison = 3;

    /** Takes all of a slab, or nothing. */
    private final class Bulk implements Projection {
        private final Consumer<List<Event>> before;

        Bulk(Consumer<List<Event>> before) {
            this.before = before;
        }

        @Override
        public Outcome apply(Event event) {
            return deliveries.apply(event);
        }

        @Override
        public List<Outcome> apply(List<Event> slab) {
            before.accept(slab);
            return slab.stream().map(this::apply).toList();
        }
    }

    private boolean check(Event event) {
        if (event.entity().id().equals("e0") && event.version() == poison) {
            throw new IllegalStateException("poison");
        }
        return true;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void what_precedes_a_broken_event_is_delivered_where_a_slab_fails_as_a_whole(int concurrency) {
        start(c -> c.of("assets")
                .projection(new Bulk(slab -> slab.forEach(this::check)))
                .concurrency(concurrency));
        assertOnlyThePoisonStopsItsEntity();
    }

    @Test
    void what_precedes_an_event_that_the_filter_fails_for_is_delivered() {
        startWith(this::check);
        assertOnlyThePoisonStopsItsEntity();
    }

    private void startWith(Predicate<Event> filter) {
        fanout = Fanout.builder(database.connect(time.another())).stream("assets", s -> s.entities("asset"))
                .child("search", c -> plain(c).filter("picky"))
                .filter("picky", filter)
                .build();
        fanout.start();
    }

    private void assertOnlyThePoisonStopsItsEntity() {
        for (int version = 1; version <= 6; version++) {
            append("e0");
        }
        keepAppending(60, "other");
        assertThat(versionsOf("e0")).containsExactly(1L, 2L);
        assertThat(parked()).extracting(ParkedEntity::version).containsExactly(3L);

        poison = 5;
        requeue();
        time.pass(Duration.ofSeconds(3));
        assertThat(versionsOf("e0")).containsExactly(1L, 2L, 3L, 4L);
        assertThat(parked()).extracting(ParkedEntity::version).containsExactly(5L);
        assertDrained();
    }

    @Test
    void a_store_that_asks_to_be_left_alone_gets_no_further_concurrent_call() {
        start(c -> plain(c).concurrency(4));
        deliveries.answer(event -> Outcome.retry(HOUR));
        inOneTransaction(50);
        time.pass(Duration.ofMinutes(1));
        assertThat(deliveries.count()).isBetween(1, 4);
    }

    @Test
    void no_concurrent_call_begins_once_the_partition_may_be_anothers() {
        start(c -> plain(c).concurrency(4));
        deliveries.answer(event -> {
            if (deliveries.count() == 1) {
                database.crash(0);
                time.pass(Settings.defaults().leaseLength().plusSeconds(2));
            }
            return Outcome.applied();
        });
        inOneTransaction(50);
        time.pass(Duration.ofMinutes(1));
        assertThat(deliveries.count()).isBetween(1, 4);
    }

    /** The call that began first is the last to end, and the store went down just before. */
    @Test
    void what_succeeded_beside_a_failure_does_not_prove_that_the_store_is_still_up() {
        start(c -> plain(c).concurrency(4));
        broken.add("e0");
        inOneTransaction(4);
        time.pass(Duration.ofMinutes(1));
        assertThat(deliveries.acknowledged()).hasSize(3);
        assertThat(parked()).isEmpty();
    }

    @Test
    void two_broken_entities_of_a_quiet_child_are_parked_early_once_something_succeeds() {
        start(this::plain);
        broken.addAll(List.of("e0", "e1"));
        appendToEach(2);
        time.pass(Settings.defaults().undecidedFor().dividedBy(5));
        assertThat(parked()).isEmpty();

        append("good");
        time.passUntil(() -> parked().size() == 2, Duration.ofMinutes(10));
        assertThat(versionsOf("good")).containsExactly(1L);
        assertDrained();
    }

    @Test
    void a_call_of_another_partition_that_began_before_a_failure_does_not_prove_that_the_store_is_up() {
        fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset").partitions(4))
                .child("search", this::plain)
                .build();
        fanout.start();
        deliveries.answer(event -> {
            if (down) {
                throw new IllegalStateException("down");
            }
            down = true;
            append(inAnotherPartitionThan("slow"));
            time.pass(Duration.ofMillis(300));
            return Outcome.applied();
        });
        append("slow");
        time.pass(Duration.ofMinutes(1));
        assertThat(deliveries.count()).isGreaterThan(Settings.defaults().attempts());
        assertThat(parked()).isEmpty();
    }

    private String inAnotherPartitionThan(String id) {
        Layout.Stream stream = Storage.of(database.connect(time.another())).leases().survey().layout().stream("assets")
                .orElseThrow();
        return Stream.of("a", "b", "c", "d", "e")
                .filter(other -> PartitionFunction.partition(entity(other), stream)
                        != PartitionFunction.partition(entity(id), stream))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void an_event_that_is_skipped_does_not_prove_that_the_store_is_up() {
        start(this::plain);
        deliveries.answer(event -> event.entity().id().equals("foreign")
                ? Outcome.skip("not mine")
                : Outcome.failed(new IllegalStateException("down")));
        appendToEach(3);
        keepAppending(60, "foreign");
        assertThat(parked()).isEmpty();
    }

    @Test
    void what_queues_up_behind_a_parked_event_is_not_shown_to_the_filter_that_may_hang_for_it() {
        List<Event> shown = new ArrayList<>();
        startWith(event -> shown.add(event) && passesUnlessE1(event));
        park("e1");
        shown.clear();
        Appended later = append("e1");
        time.pass(Duration.ofSeconds(1));
        assertThat(fanout.awaitApplied("search", later, HOUR)).isEqualTo(Applied.PARKED);
        assertThat(shown).isEmpty();
        assertDrained();
    }

    @Test
    void what_was_parked_ahead_of_the_cursor_is_counted_so_under_a_filter_that_has_changed() {
        startWith(event -> true);
        deliveries.answer(event -> event.entity().id().equals("e1")
                ? Outcome.park("no")
                : Outcome.failed(new IllegalStateException("held")));
        appendToEach(2);
        time.passUntil(() -> !parked().isEmpty(), HOUR);
        fanout.close();

        startWith(event -> false);
        time.pass(Duration.ofSeconds(20));
        assertDrained();
        requeue();
        time.pass(Duration.ofSeconds(3));
        assertThat(status().filtered()).isEqualTo(2);
        assertDrained();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void a_slab_that_failed_once_is_not_all_delivered_in_single_calls(int entities) {
        List<Integer> calls = new ArrayList<>();
        start(c -> c.of("assets").projection(new Bulk(slab -> {
            calls.add(slab.size());
            time.pass(Duration.ofMillis(100));
            assertThat(calls).as("the first call fails").hasSizeGreaterThan(1);
        })));
        for (int i = 0; i < 100; i++) {
            append("e" + i % entities);
        }
        time.pass(Duration.ofSeconds(20));
        assertThat(applied()).isEqualTo(100);
        assertThat(calls).startsWith(8, 1).hasSizeLessThan(20);
    }
}
