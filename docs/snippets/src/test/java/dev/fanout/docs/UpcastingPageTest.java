// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Upcaster;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The snippets of the guide to upcasting. */
@FanoutTest
class UpcastingPageTest {

    @Test
    void an_old_event_passes_through_the_chain(TestDatabase database) throws Exception {
        List<String> seen = new CopyOnWriteArrayList<>();
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                        "orders", s -> s.entities("order"))
                .child(
                        "view",
                        c -> c.of("orders").projection(event -> {
                            seen.add(event.type() + " " + event.revision() + " " + event.payload());
                            return Outcome.applied();
                        }));
        // snippet: upcasters
        builder.upcaster(Upcaster.rename("order.created", 1, "order.placed", 1));
        builder.upcaster(Upcaster.ofMap("order.placed", 1, order -> order.putIfAbsent("currency", "EUR")));
        builder.upcaster(Upcaster.ofMap("order.placed", 2, order -> {
            if (order.containsKey("sum")) {
                order.put("total", order.remove("sum"));
            }
        }));
        // end
        try (Fanout<Connection> fanout = builder.build()) {
            fanout.start();
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to("order", "1").event("order.created", Map.of("sum", 5))));
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    Append.to("order", "2")
                            .event("order.placed", Map.of("total", 6))
                            .revision(1)));
            Drained.await(fanout, Duration.ofSeconds(30));

            assertThat(seen).hasSize(2).first().isEqualTo("order.placed 3 {\"currency\":\"EUR\",\"total\":5}");
            assertThat(seen.get(1)).contains("\"total\":6");
        }
    }
}
