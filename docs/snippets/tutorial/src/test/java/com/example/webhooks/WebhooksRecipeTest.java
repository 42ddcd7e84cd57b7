// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import tools.jackson.databind.json.JsonMapper;

/** Runs the webhook recipe in Spring Boot against loopback servers. Each test has its own tenants. */
@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class WebhooksRecipeTest {

    private static final Duration PATIENCE = Duration.ofSeconds(45);

    private Receiver receiver;
    private ConfigurableApplicationContext context;
    private Fanout<?> fanout;
    private Queue webhooks;

    @BeforeAll
    void start(TestDatabase database) throws IOException {
        receiver = new Receiver();
        context = Applications.of(database, OrderWebhooks.class, Webhooks.class)
                .initializers((GenericApplicationContext starting) -> {
                    starting.getBeanFactory().registerSingleton("endpoints", receiver);
                    starting.registerBean(WebhookClient.class, Loopback::client);
                })
                .run(
                        "--fanout.publish=at-commit",
                        // Renames every stored field.
                        "--spring.jackson.property-naming-strategy=UPPER_CAMEL_CASE");
        fanout = context.getBean(Fanout.class);
        webhooks = fanout.queue("webhooks");
    }

    @AfterAll
    void stop() throws IOException {
        context.close();
        receiver.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"42", "заказ 7+1%\r\nWebhook-Id: other"})
    void the_body_has_only_the_public_names_whatever_the_stored_ones_are(String id) {
        String tenant = newTenant();
        place(tenant, id);

        Receiver.Call call = awaitAccepted(tenant, 1).get(0);
        assertThat(call.headers().get("Webhook-Id")).hasSize(1);
        assertThat(call.headers().get("Content-Type")).containsExactly("application/json");
        Event stored =
                fanout.history(new EntityRef(tenant, "order", id)).events().getFirst();
        assertThat(call.headers().getFirst("Webhook-Id")).isEqualTo(stored.id().toString());
        assertThat(stored.payload().json()).contains("\"Cents\"", "\"Email\"");
        String occurredAt = stored.occurredAt().toString();
        JsonMapper json = JsonMapper.shared();
        String shown = Applications.block("recipes/send-webhooks.md", "json")
                .replace("\"42\"", json.writeValueAsString(id))
                .replace("...", occurredAt);
        assertThat(json.readTree(call.body())).isEqualTo(json.readTree(shown));
    }

    @Test
    void an_erasure_is_sent_with_only_the_id() {
        String tenant = newTenant();
        place(tenant, "1");
        awaitAccepted(tenant, 1);
        await().atMost(PATIENCE).until(() -> isEmpty(tenant));
        fanout.erase(new EntityRef(tenant, "order", "1"));

        assertThat(awaitAccepted(tenant, 2).get(1).body())
                .contains("\"type\":\"order.deleted\"", "\"data\":{\"id\":\"1\"}");
    }

    @Test
    void an_endpoint_gets_only_its_tenants_events_and_none_gets_those_without_a_tenant() {
        String tenant = newTenant();
        webhooks.register(InstanceSpec.of("erp"));
        place(EntityRef.DEFAULT_TENANT, "without a tenant");
        awaitHealthyDelivery();
        place(tenant, "own");

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(webhooks.dead(EntityRef.DEFAULT_TENANT, "erp", 10))
                        .extracting(Queue.Dead::cause)
                        .containsExactly("the event has no tenant: set tenant in @FanoutEvent"));
        assertThat(receiver.calls(EntityRef.DEFAULT_TENANT)).isEmpty();
        assertThat(awaitAccepted(tenant, 1).get(0).body()).contains("\"own\"");
    }

    @Test
    void an_endpoint_may_take_more_than_five_seconds() {
        String tenant = newTenant();
        receiver.delays.put(tenant, Duration.ofSeconds(6));
        place(tenant, "1");

        await().atMost(PATIENCE).until(() -> !receiver.calls(tenant).isEmpty() && isEmpty(tenant));
        assertThat(receiver.calls(tenant)).hasSize(1);
    }

    @Test
    void endpoints_that_never_send_a_body_keep_no_thread_and_no_connection() throws IOException {
        List<String> tenants = IntStream.range(0, 16).mapToObj(i -> newTenant()).toList();
        try (StallingServer server = new StallingServer()) {
            tenants.forEach(tenant -> receiver.elsewhere.put(tenant, server.url(tenant)));
            tenants.forEach(tenant -> place(tenant, "1"));
            await().atMost(PATIENCE).until(() -> server.stalled.size() == 16);

            awaitHealthyDelivery();
            await().atMost(PATIENCE).until(() -> server.disconnected.size() == 16);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(webhooks.failing(100))
                            .filteredOn(status -> tenants.contains(status.tenant()))
                            .hasSize(16)
                            .allSatisfy(status ->
                                    assertThat(status.lastFailure()).contains("no complete response within 15 s")));
            receiver.elsewhere.clear();
        }
        tenants.forEach(tenant -> webhooks.retryNow(tenant, "erp"));
        tenants.forEach(tenant -> awaitAccepted(tenant, 1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            429 | 600                           | 600
            503 | 600                           | 600
            429 | 86400                         | 3600
            503 | 99999999999999999999999       | 3600
            429 | Fri, 31 Dec 9999 23:59:59 GMT | 3600
            429 | ''                            | 60
            429 | soon                          | 60
            429 | -5                            | 60
            """)
    void retry_after_is_obeyed_up_to_an_hour(int status, String retryAfter, long seconds) {
        String tenant = newTenant();
        receiver.answer(tenant, status, retryAfter);
        Instant before = databaseTime();
        place(tenant, "1");

        assertThat(awaitRetry(tenant).nextRetryAt())
                .isBetween(before.plusSeconds(seconds - 1), databaseTime().plusSeconds(seconds));
        webhooks.remove(tenant, "erp");
    }

    @ParameterizedTest
    @ValueSource(ints = {429, 503})
    void retry_after_may_be_a_date(int status) {
        String tenant = newTenant();
        Instant date = Instant.now().plusSeconds(600).truncatedTo(ChronoUnit.SECONDS);
        receiver.answer(tenant, status, DateTimeFormatter.RFC_1123_DATE_TIME.format(date.atOffset(ZoneOffset.UTC)));
        place(tenant, "1");

        assertThat(awaitRetry(tenant).nextRetryAt()).isBetween(date.minusSeconds(1), date.plus(PATIENCE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "Thu, 01 Jan 1970 00:00:00 GMT"})
    void a_retry_after_that_has_passed_still_waits_a_second(String retryAfter) {
        String tenant = newTenant();
        receiver.answer(tenant, 429, retryAfter);
        long start = System.nanoTime();
        place(tenant, "1");

        await().atMost(PATIENCE).until(() -> receiver.calls(tenant).size() >= 2);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        receiver.answer(tenant, 204);
        awaitAccepted(tenant, 1);
    }

    @Test
    void retry_after_holds_back_the_other_orders_of_that_endpoint_only() {
        String tenant = newTenant();
        receiver.answer(tenant, 429, "600");
        IntStream.range(0, 5).forEach(order -> place(tenant, "order-" + order));
        awaitRetry(tenant);
        await().atMost(PATIENCE).until(() -> webhooks.depths(tenant, 1).get(0).items() == 5);

        awaitHealthyDelivery();
        awaitHealthyDelivery();
        assertThat(receiver.calls(tenant)).hasSize(1);

        receiver.answer(tenant, 204);
        webhooks.retryNow(tenant, "erp");
        awaitAccepted(tenant, 5);
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 400, 401, 404, 408, 500, 503})
    void any_other_status_is_retried_with_the_same_id(int status) {
        String tenant = newTenant();
        receiver.answer(tenant, status);
        place(tenant, "1");
        assertThat(awaitRetry(tenant).lastFailure()).contains("status " + status);

        receiver.answer(tenant, 204);
        String id = awaitAccepted(tenant, 1).get(0).headers().getFirst("Webhook-Id");
        assertThat(receiver.calls(tenant))
                .extracting(call -> call.headers().getFirst("Webhook-Id"))
                .containsOnly(id);
        assertThat(receiver.removed).doesNotContain(tenant);
    }

    @Test
    void a_refused_connection_is_retried() throws IOException {
        String tenant = newTenant();
        // The socket reserves a port without listening on it.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            receiver.elsewhere.put(tenant, Loopback.url(reserved.getLocalPort(), tenant));
            place(tenant, "1");
            awaitRetry(tenant);
            receiver.elsewhere.remove(tenant);
            awaitAccepted(tenant, 1);
        }
    }

    @Test
    void a_refused_url_hides_its_password_and_its_events_follow_once_it_is_corrected() {
        String tenant = newTenant();
        receiver.elsewhere.put(
                tenant, URI.create(receiver.url(tenant).toString().replace("https://", "http://ada:s3cret@")));
        place(tenant, "1");

        assertThat(awaitRetry(tenant).lastFailure()).contains("https://").doesNotContain("s3cret");
        receiver.elsewhere.remove(tenant);
        awaitAccepted(tenant, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 2", "Transfer-Encoding: chunked"})
    void a_204_that_announces_a_body_is_sent_once(String header) throws IOException {
        String tenant = newTenant();
        try (StallingServer server = new StallingServer("HTTP/1.1 204 No Content\r\n" + header)) {
            receiver.elsewhere.put(tenant, server.url(tenant));
            place(tenant, "1");
            await().atMost(PATIENCE).until(() -> server.requests.get() > 0);

            // The order's next event follows only once the first is settled.
            receiver.elsewhere.remove(tenant);
            place(tenant, "1");
            await().atMost(PATIENCE).until(() -> !receiver.accepted(tenant).isEmpty() && isEmpty(tenant));

            assertThat(server.requests).hasValue(1);
            assertThat(receiver.calls(tenant)).hasSize(1);
            assertThat(webhooks.dead(tenant, "erp", 10)).isEmpty();
        }
    }

    @Test
    void the_specifications_library_verifies_each_attempt_with_that_endpoints_secret_only() throws Exception {
        String tenant = newTenant();
        receiver.answer(tenant, 429, "2");
        place(tenant, "заказ 😀");
        awaitRetry(tenant);
        receiver.answer(tenant, 204);
        awaitAccepted(tenant, 1);

        Webhook own = new Webhook(receiver.secret(tenant));
        Webhook other = new Webhook(receiver.secret("another tenant"));
        for (Receiver.Call call : receiver.calls(tenant)) {
            HttpHeaders headers = HttpHeaders.of(call.headers(), (name, value) -> true);
            assertThat(call.body()).contains("заказ");
            own.verify(call.body(), headers);
            assertThatThrownBy(() -> own.verify(call.body() + " ", headers))
                    .isInstanceOf(WebhookVerificationException.class);
            assertThatThrownBy(() -> other.verify(call.body(), headers))
                    .isInstanceOf(WebhookVerificationException.class);
        }
        assertThat(receiver.calls(tenant))
                .map(call -> call.headers().getFirst("Webhook-Timestamp"))
                .hasSizeGreaterThan(1)
                .doesNotHaveDuplicates();
    }

    @Test
    void an_invalid_secret_sends_nothing_and_is_not_shown() {
        String tenant = newTenant();
        receiver.secrets.put(tenant, "s3cret");
        place(tenant, "1");

        assertThat(awaitRetry(tenant).lastFailure()).contains("must be whsec_").doesNotContain("s3cret");
        assertThat(receiver.calls(tenant)).isEmpty();
        webhooks.remove(tenant, "erp");
    }

    private String newTenant() {
        String tenant = UUID.randomUUID().toString();
        webhooks.register(InstanceSpec.of(tenant, "erp"));
        return tenant;
    }

    private void place(String tenant, String id) {
        Applications.publish(context, new Placed(id, tenant, "ada@customer.test", 1250));
    }

    private boolean isEmpty(String tenant) {
        return webhooks.depths(tenant, 1).stream().allMatch(depth -> depth.items() == 0);
    }

    private void awaitHealthyDelivery() {
        String tenant = newTenant();
        place(tenant, "1");
        awaitAccepted(tenant, 1);
    }

    private List<Receiver.Call> awaitAccepted(String tenant, int count) {
        return await().atMost(PATIENCE).until(() -> receiver.accepted(tenant), calls -> calls.size() == count);
    }

    private Queue.InstanceStatus awaitRetry(String tenant) {
        return await().atMost(PATIENCE)
                .until(() -> webhooks.status(tenant, "erp").orElseThrow(), status -> status.nextRetryAt() != null);
    }

    private Instant databaseTime() {
        return fanout.inspect().databaseTime().orElseThrow();
    }
}
