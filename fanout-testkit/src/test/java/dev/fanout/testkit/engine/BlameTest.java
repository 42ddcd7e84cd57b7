// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Settings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the event that is at fault is set aside, and no call begins that should not, in whichever way a child is called. */
class BlameTest extends FailingScene {

    private long poison = 3;

    /** Takes all of a slab, or nothing. */
    private final class Bulk implements Projection {
        @Override
        public Outcome apply(Event event) {
            return deliveries.apply(event);
        }

        @Override
        public List<Outcome> apply(List<Event> slab) {
            slab.forEach(BlameTest.this::check);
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
        start(c -> c.of("assets").projection(new Bulk()).concurrency(concurrency));
        assertOnlyThePoisonStopsItsEntity();
    }

    @Test
    void what_precedes_an_event_that_the_filter_fails_for_is_delivered() {
        fanout = Fanout.builder(database.connect(time)).stream("assets", s -> s.entities("asset"))
                .child("search", c -> plain(c).filter("picky"))
                .filter("picky", this::check)
                .build();
        fanout.start();
        assertOnlyThePoisonStopsItsEntity();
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
    void two_broken_entities_of_a_quiet_child_are_an_outage_until_something_succeeds() {
        start(this::plain);
        broken.addAll(List.of("e0", "e1"));
        appendToEach(2);
        time.pass(Settings.defaults().undecidedFor().multipliedBy(2));
        assertThat(parked()).isEmpty();

        append("good");
        time.passUntil(() -> parked().size() == 2, Duration.ofMinutes(10));
        assertThat(versionsOf("good")).containsExactly(1L);
        assertDrained();
    }
}
