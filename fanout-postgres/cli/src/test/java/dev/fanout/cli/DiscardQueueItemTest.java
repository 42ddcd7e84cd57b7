// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.DiscardResult;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A queue's cursor has passed an event long before a consumer has handled it. */
@Tag("long")
@FanoutTest
class DiscardQueueItemTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void an_item_that_is_dead_or_being_retried_is_discarded(TestDatabase database) throws Exception {
        AtomicInteger failures = new AtomicInteger();
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(8))).stream(
                        "orders", s -> s.entities("order"))
                .child("work", c -> c.of("orders").queue())
                .build()) {
            Queue queue = node.queue("work");
            queue.register(InstanceSpec.of("acme", "billing"));
            for (String id : List.of("done", "dead", "failing")) {
                node.inTransaction(tx -> node.append(tx, Append.to(order(id)).eventJson(id, "{}")));
            }
            queue.consume(ConsumerSpec.of(item -> switch (item.event().type()) {
                case "done" -> Outcome.applied();
                case "dead" -> Outcome.park("invalid");
                default -> throw new IllegalStateException("failure " + failures.incrementAndGet());
            }));
            node.start();
            eventually(() -> failures.get() > 0
                    && queue.depths("acme", 1).stream()
                            .anyMatch(depth -> depth.dead() > 0 && depth.items() + depth.dead() == 2));

            for (String id : List.of("dead", "failing")) {
                run(database, "parked discard --tenant=acme --event-version 1 work order " + id)
                        .exits(0);
            }
            assertThat(node.children().discardEvent("work", order("done"), 1, TIMEOUT))
                    .isEqualTo(DiscardResult.APPLIED);
            assertThat(queue.depths("acme", 1)).allMatch(depth -> depth.items() + depth.dead() == 0);
            assertThat(queue.instances("acme", 1).get(0).discarded()).isEqualTo(2);
        }
    }

    private static EntityRef order(String id) {
        return new EntityRef("acme", "order", id);
    }

    private static Run run(TestDatabase database, String line) {
        return Run.of(Run.environment(database), (line + " --yes").split(" ", -1));
    }
}
