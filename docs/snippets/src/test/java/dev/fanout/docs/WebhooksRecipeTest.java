// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The snippets of the recipe that sends webhooks. */
@FanoutTest
@Tag("long")
class WebhooksRecipeTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Map<String, Integer> answers = new ConcurrentHashMap<>();
    private final List<String> received = new CopyOnWriteArrayList<>();

    // snippet: webhook-sender
    record WebhookSender(HttpClient http, BiFunction<String, String, URI> urls) implements ConsumerSpec.Handler {
        @Override
        public Outcome handle(Queue.Item item) throws IOException, InterruptedException {
            HttpRequest request = HttpRequest.newBuilder(urls.apply(item.tenant(), item.instance()))
                    .timeout(Duration.ofSeconds(5))
                    .header("Content-Type", "application/json")
                    .header("Webhook-Id", item.event().id().toString())
                    .POST(HttpRequest.BodyPublishers.ofString(
                            item.event().payload().json()))
                    .build();
            int status =
                    http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
            if (status == 429) {
                return Outcome.retry(Duration.ofMinutes(1));
            }
            if (status >= 500) {
                throw new IOException("status " + status);
            }
            return status < 300 ? Outcome.applied() : Outcome.park("status " + status);
        }
    }
    // end

    @Test
    void each_endpoint_affects_only_itself(TestDatabase database) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String tenant = exchange.getRequestURI().getPath().substring(1);
            int status = answers.getOrDefault(tenant, 204);
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            if (status == 204) {
                received.add(tenant + " " + body);
            }
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
        BiFunction<String, String, URI> urls = (tenant, id) ->
                URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/" + tenant);
        try (HikariDataSource dataSource = database.pool(6)) {
            // snippet: webhook-queue
            var store = PostgresStore.of(dataSource);
            Fanout<Connection> fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                    .child("webhooks", c -> c.of("orders").queue().retryOn(IOException.class))
                    .build();
            fanout.start();
            Queue webhooks = fanout.queue("webhooks");
            var sender = new WebhookSender(HttpClient.newHttpClient(), urls);
            webhooks.consume(ConsumerSpec.of(sender).concurrency(16));

            // When a customer adds an endpoint:
            webhooks.register(InstanceSpec.of("acme", "erp").filter(Filter.type("order.*")));
            // end
            try (fanout) {
                List.of("healthy", "busy", "gone").forEach(tenant -> webhooks.register(InstanceSpec.of(tenant, "erp")));
                answers.putAll(Map.of("acme", 503, "busy", 429, "gone", 410));
                for (String tenant : List.of("acme", "acme", "busy", "gone", "healthy")) {
                    Append placed =
                            Append.to(new EntityRef(tenant, "order", "1")).event("order.changed", tenant.length());
                    fanout.inTransaction(tx -> fanout.append(tx, placed));
                }
                await().atMost(PATIENCE)
                        .until(() -> received.size() == 1
                                && webhooks.failing(10).size() == 2
                                && webhooks.allDead(10).size() == 1);
                answers.keySet().removeIf(tenant -> !tenant.equals("acme"));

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
                answers.clear();
                webhooks.retryNow("busy", "erp");

                assertThat(status.orElseThrow().lastFailure()).contains("status 503");
                assertThat(ofAllTenants)
                        .extracting(Queue.InstanceStatus::tenant)
                        .containsExactly("acme", "busy");
                assertThat(dead).extracting(Queue.Dead::cause).containsExactly("status 410");
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(received)
                                .containsExactlyInAnyOrder("healthy 7", "acme 4", "acme 4", "busy 4", "gone 4"));
            }
        } finally {
            server.stop(0);
        }
    }
}
