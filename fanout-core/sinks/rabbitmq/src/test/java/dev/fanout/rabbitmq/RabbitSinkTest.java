// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static dev.fanout.rabbitmq.Broker.PATIENCE;
import static dev.fanout.rabbitmq.Broker.attribute;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Address;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Payload;
import dev.fanout.testkit.TcpProxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls the sink directly, against a real broker. */
@Tag("long")
class RabbitSinkTest {

    private static final Outcome APPLIED = Outcome.applied();
    private static final Instant TIME = Instant.parse("2020-01-02T03:04:05.678Z");

    private final List<RabbitSink> sinks = new ArrayList<>();
    private Broker broker;

    /** The test's exchange, and the queue that takes all its messages. */
    private String name;

    @BeforeEach
    void declare() throws Exception {
        broker = Broker.shared();
        name = broker.declare();
    }

    @AfterEach
    void closeSinks() {
        sinks.forEach(RabbitSink::close);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .extracting(Thread::getName)
                        .noneMatch(thread -> thread.startsWith("fanout-rabbitmq") || thread.startsWith("AMQP Conn")));
    }

    @Test
    void a_message_is_a_persistent_cloud_event() throws Exception {
        String trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        Event event = new Event(
                UUID.randomUUID(),
                new EntityRef("acme", "order", "ä/1"),
                3,
                "order.placed",
                payload("{\"n\":\"ß\"}"),
                Map.of(
                        "traceparent",
                        trace,
                        "user",
                        "ann",
                        "CC",
                        "ops",
                        "CLOUDEVENTS:id",
                        "other",
                        "mdc-user",
                        "ann",
                        "Local-Auth-User",
                        "ann"),
                TIME,
                false,
                1,
                7,
                true);

        assertThat(open(builder().source("/shop")).apply(event)).isEqualTo(APPLIED);

        Delivery message = broker.drain(name).get(0);
        AMQP.BasicProperties properties = message.getProperties();
        assertThat(message.getEnvelope().getRoutingKey()).isEqualTo("order");
        assertThat(new String(message.getBody(), UTF_8)).isEqualTo("{\"n\":\"ß\"}");
        assertThat(properties.getDeliveryMode()).isEqualTo(2);
        assertThat(properties.getMessageId()).isEqualTo(event.id().toString());
        assertThat(properties.getType()).isEqualTo("order.placed");
        assertThat(properties.getContentType()).isEqualTo("application/json");
        assertThat(properties.getHeaders().entrySet())
                .map(Object::toString)
                .containsExactlyInAnyOrder(
                        "cloudEvents_specversion=1.0",
                        "cloudEvents_id=" + event.id(),
                        "cloudEvents_source=/shop",
                        "cloudEvents_type=order.placed",
                        "cloudEvents_time=" + TIME,
                        "cloudEvents_subject=ä/1",
                        "cloudEvents_tenant=acme",
                        "cloudEvents_entitytype=order",
                        "cloudEvents_entityversion=3",
                        "cloudEvents_gateversion=" + event.gateVersion(),
                        "cloudEvents_tenantsequence=7",
                        "cloudEvents_replayed=true",
                        "cloudEvents_traceparent=" + trace,
                        "traceparent=" + trace,
                        "user=ann",
                        "fanout_header_CC=ops",
                        "fanout_header_CLOUDEVENTS:id=other");
    }

    @Test
    void a_tombstone_reaches_every_listed_key_and_its_payload_only_the_chosen_one() throws Exception {
        broker.bind(name, name + "-paid", Map.of(), "paid");
        broker.bind(name, name + "-cancelled", Map.of(), "cancelled");
        RabbitSink sink = open(builder().routingKeys(Event::type, "placed", "paid", "cancelled"));

        assertThat(sink.apply(List.of(tombstone("a", "order.deleted", "null"), tombstone("b", "cancelled", "1"))))
                .containsExactly(APPLIED, APPLIED);

        assertThat(tombstones(name + "-paid")).containsExactly("a:", "b:");
        assertThat(tombstones(name + "-cancelled")).containsExactly("a:", "b:1");
        assertThat(tombstones(name)).containsExactly("a:", "b:1", "b:");
        assertParked(sink.apply(event("c1")), "'order.changed' is not listed");
    }

    @Test
    void an_unroutable_message_parks_its_event_and_holds_back_its_successors() throws Exception {
        broker.bind(name + "-few", name + "-few", Map.of(), "routed");
        RabbitSink sink = open(RabbitSink.builder(broker.factory(), name + "-few")
                .routingKeys(event -> nameOf(event).equals("b1") ? "lost" : "routed", "routed", "lost"));

        List<Outcome> outcomes = sink.apply(events("a1", "a2", "b1", "b2"));

        assertThat(outcomes).hasSize(3).startsWith(APPLIED, APPLIED);
        assertParked(outcomes.get(2), "no queue is bound", "'lost'");
        assertThat(broker.drainNames(name + "-few")).containsExactly("a1", "a2");
    }

    @Test
    void an_oversized_message_does_not_fail_the_messages_around_it() throws Exception {
        RabbitSink sink = open(builder());
        List<Event> batch = new ArrayList<>(events("a1", "b1", "a2", "a3"));
        batch.add(event("c1", "1".repeat(Broker.MAX_MESSAGE_BYTES + 1), Map.of()));
        batch.add(event("c2"));

        List<Outcome> outcomes = sink.apply(batch);

        assertThat(outcomes).hasSize(5).startsWith(APPLIED, APPLIED, APPLIED, APPLIED);
        assertParked(outcomes.get(4), "too large", "max_message_size");
        assertThat(sink.apply(event("d1", "1".repeat(Broker.MAX_MESSAGE_BYTES), Map.of())))
                .isEqualTo(APPLIED);
        assertThat(broker.drainNames(name)).containsExactly("a1", "b1", "a2", "a3", "d1");
    }

    @Test
    void a_key_or_headers_that_amqp_cannot_carry_park_their_event() throws Exception {
        Map<String, String> keys = Map.of("long", "ä".repeat(128), "a", "k".repeat(255));
        RabbitSink sink = open(builder().routingKey(entity -> keys.get(entity.id())));
        Map<String, String> many = new HashMap<>();
        IntStream.range(0, 17).forEach(i -> many.put("h" + i, "ä".repeat(4_000)));

        assertParked(sink.apply(tombstone("long", "order.deleted", "null")), "longer than 255 bytes");
        assertParked(sink.apply(event("b1")), "routing key is null");
        assertParked(sink.apply(event("a1", "1", Map.of("ä".repeat(128), "x"))), "name of a header");
        assertParked(sink.apply(event("a2", "1", many)), "frame_max");
        many.remove("h0");
        assertThat(sink.apply(event("a3", "1", many))).isEqualTo(APPLIED);
        assertThat(broker.drainNames(name)).containsExactly("a3");
    }

    @Test
    void a_full_queue_is_an_outage_and_keeps_the_order() throws Exception {
        String small = name + "-small";
        broker.bind(small, small, Map.of("x-max-length-bytes", 10, "x-overflow", "reject-publish"), "#");
        RabbitSink sink = open(RabbitSink.builder(broker.factory(), small));
        List<Event> batch =
                List.of(event("a1", "12345678", Map.of()), event("a2", "12345", Map.of()), event("a3", "1", Map.of()));

        List<Outcome> outcomes = sink.apply(batch);

        assertThat(outcomes).hasSize(2).startsWith(APPLIED);
        assertOutage(outcomes.get(1), "a queue rejected");
        assertThat(broker.drainNames(small)).as("a3 would fit").containsExactly("a1");
        assertThat(sink.apply(batch.subList(1, 3))).containsExactly(APPLIED, APPLIED);
        assertThat(broker.drainNames(small)).containsExactly("a2", "a3");
    }

    @Test
    void a_missing_exchange_is_an_outage_until_it_is_declared() throws Exception {
        RabbitSink sink = open(builder());
        assertThat(sink.apply(event("a1"))).isEqualTo(APPLIED);
        broker.admin(channel -> channel.exchangeDelete(name));

        assertOutage(sink.apply(events("a2", "b1", "c1")).get(0), "NOT_FOUND", "declare the exchange");
        assertOutage(sink.apply(event("a2")), "NOT_FOUND", "declare the exchange");

        broker.bind(name, name, Map.of(), "#");
        assertThat(sink.apply(event("a2"))).isEqualTo(APPLIED);
    }

    @Test
    void refused_credentials_and_permissions_are_outages() throws Exception {
        ConnectionFactory wrongPassword = broker.factory();
        wrongPassword.setPassword("not-the-password");
        ConnectionFactory wrongHost = broker.factory();
        wrongHost.setVirtualHost("absent");
        broker.admin(channel -> channel.exchangeDeclare(name + "-internal", "topic", false, false, true, null));

        assertOutage(open(RabbitSink.builder(wrongPassword, name)).apply(event("a1")), "correct the credentials");
        assertOutage(open(RabbitSink.builder(wrongHost, name)).apply(event("a1")), "virtual host");
        assertOutage(
                open(RabbitSink.builder(broker.factory(), name + "-internal")).apply(event("a1")), "ACCESS_REFUSED");
    }

    @Test
    void a_silent_broker_is_an_outage_and_the_sink_reconnects() throws Exception {
        try (TcpProxy proxy = TcpProxy.inFrontOf("jdbc:postgresql://" + Broker.HOST + ":" + broker.port + "/none")) {
            RabbitSink sink =
                    open(RabbitSink.builder(Broker.factory(proxy.port()), name).timeout(Duration.ofSeconds(1)));
            await().atMost(PATIENCE).until(() -> sink.apply(event("a1")).acknowledged());
            proxy.blackHole();

            assertOutage(sink.apply(largeBatch()).get(0), "no confirm within 1000 ms");

            proxy.resumeWithNewConnectionsOnly();
            await().atMost(PATIENCE).until(() -> sink.apply(event("a2")).acknowledged());
            assertThat(broker.drainNames(name)).containsOnly("a1", "a2");
        }
    }

    @Test
    void the_sink_tries_each_address_and_uses_the_default_exchange() throws Exception {
        try (TcpProxy down = TcpProxy.inFrontOf("jdbc:postgresql://" + Broker.HOST + ":" + broker.port + "/none")) {
            down.refuse();
            RabbitSink sink = open(RabbitSink.builder(Broker.factory(down.port()), "")
                    .addresses(List.of(new Address(Broker.HOST, down.port()), new Address(Broker.HOST, broker.port)))
                    .routingKey(entity -> name));

            assertThat(sink.apply(event("a1"))).isEqualTo(APPLIED);
        }
        assertThat(broker.drainNames(name)).containsExactly("a1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void close_returns_while_a_write_is_stuck_on_a_blocked_connection(boolean tls) throws Exception {
        RabbitSink sink = open(RabbitSink.builder(tls ? broker.tlsFactory() : broker.factory(), name));
        assertThat(sink.apply(event("a1"))).isEqualTo(APPLIED);
        // Larger than the socket's buffers, so that the write cannot finish.
        Event huge = event("b1", "1".repeat(32 * 1024 * 1024), Map.of());
        broker.memoryAlarm(true);
        try {
            assertOutage(sink.apply(huge), "low on memory");
            await().atMost(PATIENCE).until(RabbitSinkTest::isWriting);
            assertOutage(sink.apply(event("a2")), "low on memory");

            assertTimeoutPreemptively(PATIENCE, sink::close);

            await().atMost(PATIENCE).until(() -> !isWriting());
            assertOutage(sink.apply(event("a2")), "the sink is closed");
        } finally {
            broker.memoryAlarm(false);
        }
    }

    @Test
    void close_ends_a_call_that_waits_for_the_connection() throws Exception {
        try (TcpProxy proxy = TcpProxy.inFrontOf("jdbc:postgresql://" + Broker.HOST + ":" + broker.port + "/none")) {
            proxy.blackHole();
            ConnectionFactory factory = Broker.factory(proxy.port());
            factory.setHandshakeTimeout((int) Duration.ofHours(1).toMillis());
            RabbitSink sink = open(RabbitSink.builder(factory, name).timeout(Duration.ofHours(1)));
            var call = CompletableFuture.supplyAsync(() -> sink.apply(event("a1")));
            await().atMost(PATIENCE).until(() -> proxy.connections() > 0);

            sink.close();

            assertOutage(assertTimeoutPreemptively(PATIENCE, () -> call.get()), "the sink is closed");
        }
    }

    private static boolean isWriting() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().startsWith("fanout-rabbitmq"))
                .flatMap(thread -> Arrays.stream(thread.getValue()))
                .anyMatch(frame -> frame.getMethodName().equals("basicPublish"));
    }

    private RabbitSink.Builder builder() {
        return RabbitSink.builder(broker.factory(), name);
    }

    private RabbitSink open(RabbitSink.Builder builder) {
        RabbitSink sink = builder.build();
        sinks.add(sink);
        return sink;
    }

    /** Returns the entity id and the body of each message. */
    private List<String> tombstones(String queue) throws Exception {
        List<Delivery> messages = broker.drain(queue);
        assertThat(messages).allMatch(message -> attribute(message, "deleted").equals("true"));
        return messages.stream()
                .map(message -> attribute(message, "subject") + ":" + new String(message.getBody(), UTF_8))
                .toList();
    }

    private static void assertParked(Outcome outcome, String... parts) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Park.class, park -> assertThat(park.why()).contains(parts));
    }

    private static void assertOutage(Outcome outcome, String... parts) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause())
                                .isInstanceOf(OutageException.class)
                                .hasMessageContainingAll(parts));
    }

    private static List<Event> largeBatch() {
        return Stream.of("b1", "c1", "d1")
                .map(one -> event(one, "1".repeat(Broker.MAX_MESSAGE_BYTES), Map.of()))
                .toList();
    }

    private static List<Event> events(String... names) {
        return Stream.of(names).map(RabbitSinkTest::event).toList();
    }

    /** The name is the entity's letter and the version. */
    private static Event event(String name) {
        return event(name, "{}", Map.of());
    }

    private static Event event(String name, String json, Map<String, String> headers) {
        EntityRef entity = EntityRef.of("order", name.substring(0, 1));
        long version = Long.parseLong(name.substring(1));
        return new Event(UUID.randomUUID(), entity, version, "order.changed", payload(json), headers, TIME, false);
    }

    private static Event tombstone(String id, String type, String json) {
        return new Event(UUID.randomUUID(), EntityRef.of("order", id), 1, type, payload(json), Map.of(), TIME, true);
    }

    private static String nameOf(Event event) {
        return event.entity().id() + event.version();
    }

    private static Payload payload(String json) {
        return Payload.of(json, Codec.defaultCodec());
    }
}
