// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the webhook recipe without Spring, and its calls for a support team. */
@FanoutTest
@Tag("long")
class PlainWebhooksRecipeTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void each_endpoint_affects_only_itself(TestDatabase database) throws Exception {
        try (Receiver endpoints = new Receiver();
                WebhookClient client = Loopback.client();
                HikariDataSource dataSource = database.pool(6)) {
            // snippet: webhook-queue
            var store = PostgresStore.of(dataSource);
            Fanout<Connection> fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                    .child("webhooks", c -> c.of("orders").queue().backOffByInstance())
                    .build();
            fanout.start();
            var sender = new Webhooks(endpoints, client);
            ConsumerSpec.Handler handler =
                    item -> sender.send(item, Map.of("id", item.event().entity().id()));
            fanout.queue("webhooks").consume(ConsumerSpec.of(handler).concurrency(16));
            // end
            try (fanout) {
                // snippet: webhook-register
                Queue webhooks = fanout.queue("webhooks");
                webhooks.register(InstanceSpec.of("acme", "erp").filter(Filter.type("order.placed", "order.deleted")));
                // end
                List.of("healthy", "busy", "gone").forEach(tenant -> webhooks.register(InstanceSpec.of(tenant, "erp")));
                endpoints.answer("acme", 503);
                endpoints.answer("busy", 429);
                endpoints.answer("gone", 410);
                webhooks.register(InstanceSpec.of("erp"));
                for (String tenant : List.of("acme", "acme", "busy", "gone", "default", "healthy")) {
                    Append placed =
                            Append.to(new EntityRef(tenant, "order", "1")).event("order.placed", tenant.length());
                    fanout.inTransaction(tx -> fanout.append(tx, placed));
                }
                await().atMost(PATIENCE)
                        .until(() -> endpoints.accepted("healthy").size() == 1
                                && webhooks.failing(10).size() == 2
                                && endpoints.removed.contains("gone")
                                && webhooks.allDead(10).size() == 1);
                endpoints.answer("busy", 204);

                // snippet: webhook-support
                // "Why do we get nothing?"
                Optional<Queue.InstanceStatus> status = webhooks.status("acme", "erp");
                List<Queue.InstanceStatus> ofAllTenants = webhooks.failing(100);

                // "Stop sending to us during our maintenance."
                webhooks.pause("acme", "erp");

                // "We are back, send it now."
                webhooks.resume("acme", "erp");
                webhooks.retryNow("acme", "erp");

                // After a bug:
                List<Queue.Dead> dead = webhooks.allDead(100);
                webhooks.requeueAll();
                // end
                endpoints.answer("acme", 204);
                webhooks.retryNow("busy", "erp");

                assertThat(status.orElseThrow().lastFailure()).contains("status 503");
                assertThat(ofAllTenants)
                        .extracting(Queue.InstanceStatus::tenant)
                        .containsExactly("acme", "busy");
                assertThat(dead)
                        .extracting(Queue.Dead::cause)
                        .singleElement()
                        .asString()
                        .contains("no tenant");
                assertThat(endpoints.removed).containsExactly("gone");
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(List.of("healthy", "acme", "busy", "default"))
                                .flatMap(endpoints::accepted)
                                .map(Receiver.Call::tenant)
                                .containsExactly("healthy", "acme", "acme", "busy"));
            }
        }
    }
}
