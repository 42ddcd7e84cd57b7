// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.AsyncSink;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.OutageException;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Runs the recipe's generic sink. */
@FanoutTest
class BrokerRecipeTest {

    private static final Duration SOON = Duration.ofSeconds(60);

    private static final class Client {
        final List<String> bodies = new CopyOnWriteArrayList<>();
        volatile boolean down = true;

        CompletionStage<String> sendAsync(String group, String id, String body) {
            if (down) {
                return failedFuture(new OutageException("the broker is down", null));
            }
            if (body.equals("0")) {
                return failedFuture(new IllegalArgumentException("refused a message of " + group));
            }
            bodies.add(body);
            return completedFuture(id);
        }
    }

    @Test
    void an_outage_parks_nothing_and_a_refused_event_parks_only_its_entity(TestDatabase database) throws Exception {
        Client client = new Client();
        FanoutBuilder<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(6)))
                .settings(Settings.defaults()
                        .retryBackoff(Duration.ofMillis(20))
                        .retryBackoffCap(Duration.ofMillis(50))
                        .attempts(2))
                .stream("order", s -> s.entities("order").partitions(1));
        // snippet: async-sink
        AsyncSink sink = AsyncSink.of(event -> {
            String group = event.entity().toString();
            String messageId = event.id().toString();
            return client.sendAsync(group, messageId, event.payload().json());
        });
        fanout.child("orders-to-broker", c -> c.of("order").projection(sink));
        // end
        try (Fanout<Connection> node = fanout.build()) {
            node.start();
            node.inTransaction(
                    tx -> node.append(tx, List.of(change("a", 1), change("b", 0), change("b", 9), change("a", 2))));
            await().atMost(SOON)
                    .until(() -> node.status().children().stream()
                            .flatMap(child -> child.failure().stream())
                            .anyMatch(failure -> failure.cause().contains("the broker is down")));
            assertThat(node.children().parked("orders-to-broker")).isEmpty();

            client.down = false;
            // The engine blames an event only while other events succeed.
            await().atMost(SOON).until(() -> {
                node.inTransaction(tx -> node.append(tx, change("c", 3)));
                return !node.children().parked("orders-to-broker").isEmpty();
            });
            Drained.await(node, SOON);

            assertThat(node.children().parked("orders-to-broker"))
                    .singleElement()
                    .satisfies(parked -> {
                        assertThat(parked.entity().id()).isEqualTo("b");
                        assertThat(parked.cause()).contains("refused a message");
                    });
            assertThat(client.bodies).containsSubsequence("1", "2").doesNotContain("9");
        }
    }

    private static Append change(String id, int payload) {
        return Append.to("order", id).event("order.changed", payload);
    }
}
