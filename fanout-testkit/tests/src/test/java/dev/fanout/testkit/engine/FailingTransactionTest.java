// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A transactional child that fails: nothing of what failed stays, and all that was good does. */
class FailingTransactionTest extends FailingScene {

    @Test
    void a_transactional_slab_with_one_broken_event_delivers_all_others_exactly_once() {
        start(c -> c.of("assets").fromBeginning().transactional(deliveries.inTransaction()));
        broken.add("e3");
        inOneTransaction(10);

        time.pass(Duration.ofMillis(500));

        for (int i = 0; i < 10; i++) {
            assertThat(database.row("copy of e" + i).orElse("")).isEqualTo(i == 3 ? "" : "1");
        }
        keepAppending(60, "e5");
        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e3"));
        broken.clear();
        requeue();
        time.pass(Duration.ofSeconds(2));
        assertThat(database.row("copy of e3")).contains("1");
        assertDrained();
    }

    @Test
    void what_was_good_of_an_entity_before_its_broken_event_is_kept_by_a_transactional_child() {
        start(c -> c.of("assets").fromBeginning().transactional(deliveries.inTransaction()));
        deliveries.answer(event ->
                event.entity().id().equals("e0") && event.version() == 3 ? Outcome.park("three") : Outcome.applied());
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < 5; i++) {
                fanout.append(tx, Append.to("asset", "e0").event("changed", null));
            }
            fanout.append(tx, Append.to("asset", "e1").event("changed", null));
            tx.commit();
        }
        time.pass(Duration.ofSeconds(1));

        assertThat(database.row("copy of e0")).contains("12");
        assertThat(database.row("copy of e1")).contains("1");
        assertThat(parked().get(0).version()).isEqualTo(3);
        assertThat(parked().get(0).waiting()).isEqualTo(3);
        assertDrained();
    }

    /** All of a round's time went into the broken one, round after round, and its failures proved nothing: nobody else was tried. */
    @Test
    void an_event_that_takes_long_to_fail_is_set_aside_and_the_others_are_delivered_meanwhile() {
        start(c -> c.of("assets").fromBeginning().transactional(deliveries.inTransaction()));
        deliveries.answer(event -> {
            if (event.entity().id().equals("e0")) {
                time.pass(Duration.ofSeconds(10));
                return Outcome.failed(new IllegalStateException("e0 is broken"));
            }
            return Outcome.applied();
        });
        inOneTransaction(10);

        Duration took = time.passUntil(() -> database.row("copy of e9").isPresent(), HOUR);
        assertThat(took).isLessThan(Duration.ofSeconds(30));
        for (int i = 0; i < 12 && parked().isEmpty(); i++) {
            inOneTransaction(10);
            time.pass(Duration.ofSeconds(30));
        }
        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e0"));
    }
}
