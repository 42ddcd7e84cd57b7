// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requeues a parked price of a joining child. An id that starts with p is a product's. */
@Tag("long")
class JoiningChildRequeueTest extends VirtualScene {

    private static final String CHILD = "values";
    private static final Outcome PARK = Outcome.park("a bug");

    private Map<String, Outcome> failures = Map.of();
    private Fanout<MemoryTransaction> fanout;

    @Test
    void prices_that_are_requeued_before_any_order_raise_no_warning() {
        start();
        failures = Map.of("p1", PARK);
        send("p1", "p1");
        failures = Map.of();
        fanout.children().requeue(CHILD);
        time.pass(MINUTE);
        send("o1");

        assertThat(seen()).isEqualTo(" p1 p1 o1");
        assertThat(hasWarning()).isFalse();
    }

    @Test
    void an_order_that_passes_the_second_of_two_requeued_prices_raises_the_warning() {
        start();
        failures = Map.of("p1", PARK, "o1", Outcome.failed(new SQLException("a migration", "42P01")));
        send("p1");
        send("o1", "p1", "o2");
        assertThat(hasWarning()).isFalse();
        failures = Map.of();
        fanout.children().requeue(CHILD);
        time.pass(MINUTE.multipliedBy(2));

        assertThat(seen()).isEqualTo(" p1 o1 o2 p1");
        assertThat(hasWarning()).isTrue();
    }

    @Test
    void a_price_that_is_requeued_during_a_rebuild_raises_the_warning_if_it_passes_an_order() {
        start();
        send("o1", "p1");
        failures = Map.of("p1", PARK, "o1", Outcome.failed(new SQLException("no parent", "23503")));
        fanout.rebuilds().start(CHILD);
        for (int i = 0; i < 600 && fanout.children().parked(CHILD).isEmpty(); i++) {
            time.pass(SECOND.dividedBy(10));
        }
        fanout.children().requeue(CHILD);
        assertThat(hasWarning()).isFalse();
        fanout.close();
        failures = Map.of();
        start();

        assertThat(seen()).isEqualTo(" p1 o1");
        assertThat(hasWarning()).isTrue();
    }

    private void start() {
        var values = new TransactionalProjection<MemoryTransaction>() {
            @Override
            public Outcome apply(Event event, MemoryTransaction tx) {
                Outcome outcome = failures.getOrDefault(event.entity().id(), Outcome.applied());
                if (outcome.acknowledged()) {
                    tx.put(
                            "seen",
                            tx.get("seen").orElse("") + " " + event.entity().id());
                }
                return outcome;
            }

            @Override
            public void reset(MemoryTransaction tx) {
                tx.put("seen", "");
            }
        };
        fanout = Fanout.builder(connect()).stream("sales", stream -> stream.entities("product", "order"))
                .child(CHILD, child -> child.of("sales").transactional(values).transactionPerEvent())
                .build();
        fanout.start();
        time.pass(MINUTE);
    }

    private void send(String... ids) {
        try (MemoryTransaction tx = database.begin()) {
            for (String id : ids) {
                fanout.append(
                        tx,
                        Append.to(id.startsWith("p") ? "product" : "order", id).event("saved", null));
            }
            tx.commit();
        }
        time.pass(SECOND.multipliedBy(5));
    }

    private String seen() {
        try (MemoryTransaction tx = database.begin()) {
            return tx.get("seen").orElse("");
        }
    }

    private boolean hasWarning() {
        return fanout.status().problems().stream()
                .anyMatch(problem -> problem.kind().equals("order_broken"));
    }
}
