// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Rebuilds.Option;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Neither a rebuild nor the log cache delivers an event before the child's delay has passed. */
class NoEarlyDeliveryTest extends VirtualScene {

    private static final Duration DELAY = Duration.ofMinutes(2);

    private final Shelf shelf = new Shelf();
    private final ChildSpec<MemoryTransaction> delayed = ChildSpec.<MemoryTransaction>named("later")
            .of("assets")
            .delay(DELAY)
            .selfGated(shelf);
    private Fanout<MemoryTransaction> fanout;

    @BeforeEach
    void start() {
        fanout = Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(new Deliveries()))
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    @Test
    void a_rebuild_in_place_waits_for_the_delay_of_a_child_attached_at_the_tail() {
        attachAfterOneEvent();
        fanout.rebuilds().start("later");

        time.pass(MINUTE);
        assertThat(shelf.told()).isEmpty();
        time.pass(DELAY);
        assertThat(shelf.told()).hasSize(1);
    }

    @Test
    void a_new_generation_waits_for_the_delay_of_a_child_attached_at_the_tail() {
        attachAfterOneEvent();
        fanout.rebuilds().start("later", Option.BESIDE);

        time.pass(MINUTE);
        assertThat(shelf.copy(1).told()).isEmpty();
        time.pass(DELAY);
        assertThat(shelf.copy(1).told()).hasSize(1);
    }

    @Test
    void a_cached_record_is_due_by_its_stored_publication_time() {
        fanout.children().attach(delayed);
        time.pass(Duration.ofSeconds(3));
        append(fanout, "a");
        time.pass(MINUTE);

        // The same state as after an unnoticed crash that made another node publish the record again a minute later.
        database.ageRecords(firstPartition(), 1, MINUTE.negated());

        time.pass(DELAY.minus(SECOND));
        assertThat(shelf.told()).isEmpty();
        time.pass(MINUTE);
        assertThat(shelf.told()).hasSize(1);
    }

    private void attachAfterOneEvent() {
        append(fanout, "a");
        time.pass(SECOND);
        fanout.children().attach(delayed);
        time.pass(SECOND);
    }
}
