// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.TestTime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs the recipes' beans in one application, with the properties and tables that its pages show. {@code
 * KafkaSinkBrokerTest} runs the Kafka recipe.
 */
@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class RecipesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private record Call(String key, String content) {}

    @SpringBootApplication
    static class Application {}

    private final List<Call> mails = new CopyOnWriteArrayList<>();
    private final List<Call> shipments = new CopyOnWriteArrayList<>();

    /** The partner's next status codes for requests that contain the key. It answers 201 afterwards. */
    private final Map<String, Queue<Integer>> answers = new ConcurrentHashMap<>();

    private HttpServer partner;
    private ConfigurableApplicationContext context;
    private Fanout<?> fanout;

    @BeforeAll
    void start(TestDatabase database, @TempDir Path directory) throws IOException {
        partner = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        partner.createContext("/shipments", this::ship);
        partner.start();
        database.execute(String.join(
                ";",
                blocks(
                        "sql",
                        "recipes/consume-a-message-once.md",
                        "recipes/expire-an-unpaid-order.md",
                        "recipes/invalidate-a-local-cache.md")));
        database.execute("create table invoice (order_id text)");
        database.execute("create table notification (id bigserial, order_id text)");
        Path properties = Files.write(
                directory.resolve("application.properties"),
                blocks(
                        "properties",
                        "recipes/call-a-partner-api.md",
                        "recipes/from-modulith.md",
                        "guide/production.md"));
        Confirmations.Mailer mailer = this::send;
        context = new SpringApplicationBuilder(Application.class)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("mailer", mailer))
                .run(
                        "--spring.config.location=" + properties.toUri(),
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--spring.flyway.user=" + database.user(),
                        "--OWNER_PASSWORD=" + database.password(),
                        "--spring.flyway.baseline-on-migrate=true",
                        "--fanout.retry-backoff=50ms",
                        "--warehouse.url=http://localhost:"
                                + partner.getAddress().getPort());
        fanout = context.getBean(Fanout.class);
    }

    @AfterAll
    void stop() {
        partner.stop(0);
        context.close();
    }

    @Test
    void the_production_settings_declare_no_stream_beside_the_default_one() {
        assertThat(fanout.inspect().topology().streams())
                .singleElement()
                .matches(stream -> stream.name().equals("order"));
    }

    @Test
    void an_email_is_retried_with_the_same_key_and_a_rollback_sends_none() {
        Orders orders = context.getBean(Orders.class);
        context.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
            orders.place("mail", "rolled-back@example.com");
            transaction.setRollbackOnly();
        });
        orders.place("mail", "flaky@example.com");

        await().atMost(TIMEOUT).until(() -> keys(mails, "flaky@").size() >= 2);
        assertThat(keys(mails, "flaky@")).containsOnly("confirmation-" + eventId("mail"));
        assertThat(keys(mails, "rolled-back@")).isEmpty();
    }

    @Test
    void the_partner_receives_the_same_key_until_it_accepts() {
        answers.put("busy", new ConcurrentLinkedQueue<>(List.of(503, 401, 500, 429)));

        context.getBean(Orders.class).place("busy", "ada@example.com");

        Drained.await(fanout, TIMEOUT);
        assertThat(keys(shipments, "\"id\":\"busy\"")).hasSize(5).containsOnly(eventId("busy"));
        assertThat(fanout.children().parked("warehouse", EntityRef.of("order", "busy")))
                .isEmpty();
    }

    @Test
    void an_order_that_was_parked_in_a_partial_outage_needs_no_requeue() {
        EntityRef unlucky = EntityRef.of("order", "unlucky");
        answers.put("unlucky", new ConcurrentLinkedQueue<>(Collections.nCopies(1_000, 500)));
        context.getBean(Orders.class).place("unlucky", "ada@example.com");
        // Only a success after the first failure makes the retries count.
        await().atMost(TIMEOUT).until(() -> keys(shipments, "unlucky").size() > 1);
        context.getBean(Orders.class).place("other", "ben@example.com");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(fanout.children().parked("warehouse", unlucky))
                        .isNotEmpty());

        answers.remove("unlucky");

        await().atMost(TIMEOUT.multipliedBy(2))
                .untilAsserted(() -> assertThat(fanout.children().parked("warehouse", unlucky))
                        .isEmpty());
    }

    @Test
    void a_rejected_order_is_parked_until_it_is_requeued_and_others_continue() {
        answers.put("rejected", new ConcurrentLinkedQueue<>(List.of(422)));

        context.getBean(Orders.class).place("rejected", "ada@example.com");
        context.getBean(Orders.class).place("accepted", "ben@example.com");

        Drained.await(fanout, TIMEOUT);
        assertThat(keys(shipments, "accepted")).hasSize(1);
        assertThat(fanout.children().parked("warehouse"))
                .singleElement()
                .satisfies(parked -> assertThat(parked.cause()).contains("warehouse returned 422"));

        fanout.children().requeue("warehouse");

        await().atMost(TIMEOUT)
                .until(() -> fanout.children().parked("warehouse").isEmpty());
        assertThat(keys(shipments, "rejected")).hasSize(2);
    }

    @Test
    void a_message_that_arrives_several_times_is_counted_once(TestDatabase database) {
        PaymentInbox inbox = context.getBean(PaymentInbox.class);
        Runnable first = () -> inbox.receive(new PaymentInbox.Payment("message-1", "paid", 500));

        CompletableFuture<Void> concurrent = CompletableFuture.runAsync(first);
        first.run();
        concurrent.join();
        inbox.receive(new PaymentInbox.Payment("message-2", "paid", 30));
        first.run();

        Drained.await(fanout, TIMEOUT);
        assertThat(database.column("select cents from balance")).containsExactly("530");
    }

    @Test
    void an_unpaid_order_expires_and_a_paid_one_keeps_its_reservation(TestDatabase database) {
        Checkout checkout = context.getBean(Checkout.class);
        checkout.reserve("late");
        checkout.reserve("prompt");
        TestTime.advance(Duration.ofMinutes(20), fanout);
        checkout.pay("prompt");

        TestTime.advance(Duration.ofMinutes(10), fanout);

        assertThat(database.column("select order_id from reservation")).containsExactly("prompt");
        assertThatIllegalStateException().isThrownBy(() -> checkout.pay("late"));
    }

    @Test
    void a_cached_address_is_served_until_its_event_or_a_gap(TestDatabase database) {
        Addresses addresses = context.getBean(Addresses.class);
        assertThat(addresses.find("moving")).isNull();
        database.execute("insert into shipping values ('moving', 'Old Street')");
        assertThat(addresses.find("moving")).isEqualTo("Old Street");
        database.execute("update shipping set address = 'Without Event'");
        assertThat(addresses.find("moving")).isEqualTo("Old Street");
        addresses.clear();
        assertThat(addresses.find("moving")).isEqualTo("Without Event");

        addresses.change("moving", "New Street");

        await().atMost(TIMEOUT).until(() -> addresses.find("moving").equals("New Street"));
    }

    @Test
    void a_published_event_reaches_the_former_module_listener(TestDatabase database) {
        context.getBean(TransactionTemplate.class)
                .executeWithoutResult(transaction -> context.publishEvent(new Invoices.OrderCompleted("completed")));

        Drained.await(fanout, TIMEOUT);
        assertThat(database.column("select order_id from invoice")).containsExactly("completed");
        Invoices invoices = context.getBean(Invoices.class);
        await().atMost(TIMEOUT).until(() -> !invoices.pushed().isEmpty());
        assertThat(invoices.pushed())
                .containsExactlyElementsOf(database.column("select '/notifications/' || id from notification"));
    }

    /** Accepts every email, but loses the first answer for one recipient. */
    private void send(String key, String to, String text) {
        mails.add(new Call(key, to + ": " + text));
        if (to.startsWith("flaky@") && keys(mails, to).size() == 1) {
            throw new IllegalStateException("no answer from the provider");
        }
    }

    private void ship(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            shipments.add(new Call(String.valueOf(exchange.getRequestHeaders().getFirst("Idempotency-Key")), body));
            int status = answers.entrySet().stream()
                    .filter(scripted -> body.contains(scripted.getKey()))
                    .map(scripted -> scripted.getValue().poll())
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(201);
            exchange.sendResponseHeaders(status, -1);
        }
    }

    private String eventId(String order) {
        return fanout.history(EntityRef.of("order", order)).events().get(0).id().toString();
    }

    private static List<String> keys(List<Call> calls, String content) {
        return calls.stream()
                .filter(call -> call.content().contains(content))
                .map(Call::key)
                .toList();
    }

    private static List<String> blocks(String language, String... pages) throws IOException {
        Pattern block = Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL);
        Stream.Builder<String> found = Stream.builder();
        for (String page : pages) {
            block.matcher(Files.readString(Path.of("../../docs", page)))
                    .results()
                    .forEach(match -> found.add(match.group(1)));
        }
        return found.build().toList();
    }
}
