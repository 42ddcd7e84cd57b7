// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An entity is parked while an earlier event is in retry backoff, so the cursor has not counted the parked event yet. */
class ParkedAheadOfCursorTest extends VirtualScene {

    private final Deliveries deliveries = new Deliveries();
    private Fanout<MemoryTransaction> fanout;
    private int attemptsDuringCall;

    @BeforeEach
    void parkAheadOfTheCursor() {
        deliveries.answer(event -> event.entity().id().equals("poison")
                ? Outcome.park("invalid")
                : Outcome.failed(new IllegalStateException("not yet")));
        fanout = start();
        append(fanout, "retried", "poison");
        time.pass(SECOND);
        assertThat(fanout.children().parked("search")).hasSize(1);
        assertThat(status().parked())
                .as("parked events that the cursor has passed")
                .isZero();
    }

    @Test
    void a_discarded_event_is_counted_as_discarded() {
        assertThat(fanout.children().discard("search", EntityRef.of("asset", "poison")))
                .isTrue();
        time.passUntil(() -> fanout.children().parked("search").isEmpty(), MINUTE);

        deliveries.answer(event -> Outcome.applied());
        time.pass(MINUTE);

        assertThat(status())
                .extracting(Status.Child::applied, Status.Child::parked, Status.Child::discarded)
                .containsExactly(1L, 0L, 1L);
    }

    @Test
    void a_parked_event_is_not_counted_as_lost_when_its_record_is_removed() {
        append(fanout, "later");
        time.pass(SECOND);
        fanout.close();
        database.removeRecords(firstPartition(), 0, 2);

        deliveries.answer(event -> Outcome.applied());
        fanout = start();
        time.pass(MINUTE);

        assertThat(status())
                .extracting(Status.Child::applied, Status.Child::parked, Status.Child::lost)
                .containsExactly(1L, 1L, 1L);
    }

    @Test
    void a_requeue_is_delivered_only_after_the_running_call_has_returned() {
        deliveries.answer(event -> {
            if (event.entity().id().equals("retried")) {
                fanout.children().requeue("search");
                // Other tasks of the node run meanwhile, including the one that finds the request.
                time.pass(Duration.ofSeconds(10));
                attemptsDuringCall = deliveries.versionsOf("poison").size();
            }
            return Outcome.applied();
        });
        time.pass(MINUTE);

        assertThat(attemptsDuringCall).isEqualTo(1);
        assertThat(deliveries.versionsOf("poison")).containsExactly(1L, 1L);
        assertThat(status().applied()).isEqualTo(2);
    }

    private Fanout<MemoryTransaction> start() {
        Fanout<MemoryTransaction> node = Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(deliveries))
                .settings(Settings.defaults().attempts(1_000).undecidedFor(HOUR))
                .build();
        node.start();
        time.pass(Duration.ofSeconds(3));
        return node;
    }

    private Status.Child status() {
        return fanout.status().children().get(0);
    }
}
