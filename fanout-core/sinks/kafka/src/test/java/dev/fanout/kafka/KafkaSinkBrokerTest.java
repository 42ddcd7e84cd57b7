// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.kafka.core.ProducerFactory;

@Tag("long")
@FanoutTest
class KafkaSinkBrokerTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    private final Broker broker = Broker.shared();
    private HikariDataSource pool;

    @BeforeEach
    void resetDatabase(TestDatabase database) {
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    void a_broker_that_is_killed_during_a_batch_loses_and_parks_nothing() throws Exception {
        String topic = broker.createTopic(3);
        AtomicInteger sends = new AtomicInteger();
        KafkaSink sink = builder(topic).timeout(TIMEOUT).build(settings -> new KafkaProducer<>(settings) {
            @Override
            public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
                if (sends.incrementAndGet() == 1_500) {
                    broker.kill();
                }
                return super.send(record, callback);
            }
        });
        try (sink;
                Fanout<Connection> fanout = start(sink)) {
            append(
                    fanout,
                    IntStream.range(0, 4_000)
                            .mapToObj(i -> change("order-" + i % 40, "x"))
                            .toList());
            await().atMost(PATIENCE)
                    .until(() -> fanout.status().children().stream()
                            .flatMap(child -> child.failure().stream())
                            .anyMatch(failure -> failure.cause().contains("cannot publish to the Kafka topic")));
            broker.restart();
            Drained.await(fanout, PATIENCE);

            assertThat(fanout.children().parked("kafka")).isEmpty();
        }
        Map<String, List<ConsumerRecord<byte[], byte[]>>> byKey =
                broker.read(topic).stream().collect(Collectors.groupingBy(record -> new String(record.key(), UTF_8)));
        assertThat(byKey).hasSize(40).allSatisfy((key, records) -> {
            assertThat(records)
                    .extracting(ConsumerRecord::partition)
                    .containsOnly(records.get(0).partition());
            assertThat(records.stream()
                            .map(record -> KafkaRecords.decode(record).version())
                            .distinct())
                    .containsExactlyElementsOf(
                            LongStream.rangeClosed(1, 100).boxed().toList());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"max.request.size", "max.message.bytes"})
    void a_record_that_is_too_large_parks_its_entity_and_is_not_overtaken(String limit) throws Exception {
        boolean byBroker = limit.equals("max.message.bytes");
        String topic = broker.createTopic(limit, 1, byBroker ? Map.of(limit, "5000") : Map.of());
        Map<String, Object> settings = new HashMap<>(broker.clientSettings());
        settings.put("max.request.size", byBroker ? 1_000_000 : 5_000);
        try (KafkaSink sink = KafkaSink.builder(settings, topic).build();
                Fanout<Connection> fanout = start(sink)) {
            append(
                    fanout,
                    List.of(
                            change("a", "x"),
                            change("b", "x"),
                            change("a", "secret".repeat(1_000)),
                            change("a", "x"),
                            change("b", "x")));
            await().atMost(PATIENCE)
                    .until(() -> fanout.children().parked("kafka").stream().anyMatch(parked -> parked.waiting() == 2)
                            && published(topic).contains("b2"));

            assertThat(published(topic)).containsExactlyInAnyOrder("a1", "b1", "b2");
            assertThat(fanout.children().parked("kafka")).singleElement().satisfies(parked -> {
                assertThat(parked.entity().id()).isEqualTo("a");
                assertThat(parked.cause()).contains(limit).doesNotContain("secret");
            });
        }
    }

    @Test
    void a_record_is_not_overtaken_if_only_compression_let_a_larger_one_pass() throws Exception {
        String topic = broker.createTopic("compressed", 1, Map.of("max.message.bytes", "20000"));
        Map<String, Object> settings = new HashMap<>(broker.clientSettings());
        settings.put("compression.type", "gzip");
        String random =
                Stream.generate(() -> UUID.randomUUID().toString()).limit(2_000).collect(Collectors.joining());
        try (KafkaSink sink = KafkaSink.builder(settings, topic).build()) {
            assertThat(sink.apply(event(1, "x".repeat(100_000)))).isEqualTo(Outcome.applied());
            List<Event> batch = new ArrayList<>(List.of(event(2, random)));
            IntStream.range(3, 500).forEach(version -> batch.add(event(version, "x")));

            assertThat(sink.apply(batch)).singleElement().isInstanceOf(Outcome.Park.class);
            assertThat(sink.apply(Events.tombstone(EntityRef.of("order", "b"), 1)))
                    .isEqualTo(Outcome.applied());
            assertThat(published(topic)).containsExactly("a1", "b1");
        }
    }

    @Test
    void a_missing_topic_is_an_outage_until_it_is_created() throws Exception {
        try (KafkaSink sink = builder("late").timeout(TIMEOUT).build()) {
            List<Event> batch = IntStream.range(1, 100)
                    .mapToObj(version -> event(version, "x"))
                    .toList();
            long start = System.nanoTime();
            List<Outcome> outcomes = sink.apply(batch);

            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT.multipliedBy(5));
            assertThat(outcomes).hasSize(1);
            assertThat(KafkaSinkTest.outage(outcomes.get(0))).contains("topic late");

            broker.createTopic("late", 1);
            await().atMost(PATIENCE).until(() -> sink.apply(batch.get(0)).acknowledged());
        }
    }

    @Test
    void denied_authorization_is_an_outage_until_it_is_granted() {
        String topic = broker.createTopic(1);
        ResourcePattern resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
        AclBinding readOnly = new AclBinding(
                resource, new AccessControlEntry("User:*", "*", AclOperation.READ, AclPermissionType.ALLOW));
        Broker.join(broker.admin().createAcls(List.of(readOnly)).all());
        try (KafkaSink sink = builder(topic).build()) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(KafkaSinkTest.outage(sink.apply(event(1, "x"))))
                            .contains("allow the producer to write"));

            Broker.join(broker.admin().deleteAcls(List.of(readOnly.toFilter())).all());
            await().atMost(PATIENCE).until(() -> sink.apply(event(1, "x")).acknowledged());
        }
    }

    @Test
    void a_rebuild_appends_the_history_with_the_same_gate_versions() throws Exception {
        String topic = broker.createTopic(1);
        try (KafkaSink sink = builder(topic).build();
                Fanout<Connection> fanout = start(sink)) {
            append(fanout, List.of(change("a", "x"), change("a", "y")));
            Drained.await(fanout, PATIENCE);
            fanout.rebuilds().start("kafka");
            assertThat(fanout.rebuilds().await("kafka", PATIENCE, progress -> {}))
                    .isPresent();
        }
        assertThat(broker.read(topic).stream().map(KafkaRecords::decode).map(e -> e.gateVersion() + " " + e.replayed()))
                .containsExactly("1 false", "2 false", "1 true", "2 true");
    }

    @Test
    void an_erasure_appends_a_null_value_under_the_key_of_the_entity() throws Exception {
        String topic = broker.createTopic(1);
        try (KafkaSink sink = builder(topic).build();
                Fanout<Connection> fanout = start(sink)) {
            append(fanout, List.of(change("a", "x")));
            Drained.await(fanout, PATIENCE);
            fanout.erase(EntityRef.of("order", "a"));
            await().atMost(PATIENCE).until(() -> published(topic).contains("a2"));
        }
        List<ConsumerRecord<byte[], byte[]>> records = broker.read(topic);
        ConsumerRecord<byte[], byte[]> last = records.get(records.size() - 1);
        assertThat(last.key()).isEqualTo(records.get(0).key());
        assertThat(last.value()).isNull();
        assertThat(KafkaRecords.decode(last).erased()).isTrue();
    }

    @Test
    void the_plain_example_publishes() throws Exception {
        broker.createTopic("orders", 1);
        DataSource dataSource = pool;
        String servers = broker.bootstrapServers();
        // snippet: kafka-sink
        Map<String, Object> producer = Map.of("bootstrap.servers", servers);
        KafkaSink sink = KafkaSink.builder(producer, "orders").build();
        var store = PostgresStore.of(dataSource);
        Fanout<Connection> fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                .child("orders-to-kafka", c -> c.of("orders").selfGated(sink))
                .build();
        fanout.start();
        // end
        try (sink;
                fanout) {
            append(fanout, List.of(change("a", "x")));
            await().atMost(PATIENCE).until(() -> published("orders").contains("a1"));
        }
    }

    @Test
    void the_debezium_example_routes_by_entity_type() throws Exception {
        broker.createTopic("outbox.event.order", 1);
        Map<String, Object> producer = broker.clientSettings();
        KafkaSink sink = KafkaSink.builder(producer, "outbox.event.{type}")
                .debezium(KafkaSink.Encoding.PLAIN, KafkaSink.Encoding.JSON_STRING) // key, value
                .build();
        try (sink) {
            assertThat(sink.apply(event(1, "x"))).isEqualTo(Outcome.applied());
        }
        assertThat(published("outbox.event.order")).containsExactly("a1");
    }

    @Test
    void the_spring_example_publishes_whatever_serializers_and_transactions_boot_has() throws Exception {
        broker.createTopic("shop.orders", 1);
        Map<String, Object> properties = Map.of(
                "spring.kafka.bootstrap-servers", broker.bootstrapServers(),
                "spring.kafka.producer.key-serializer", "org.apache.kafka.common.serialization.LongSerializer",
                "spring.kafka.producer.value-serializer",
                        "org.springframework.kafka.support.serializer.JacksonJsonSerializer",
                "spring.kafka.producer.transaction-id-prefix", "shop-",
                "spring.kafka.producer.properties.transactional.id", "shop");
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.register(KafkaConfiguration.class);
            context.refresh();
            FanoutBuilder<Connection> builder = orders();
            context.getBean(FanoutCustomizer.class).customize(builder);
            try (Fanout<Connection> fanout = builder.build()) {
                fanout.start();
                append(fanout, List.of(change("a", "x")));
                await().atMost(PATIENCE).until(() -> published("shop.orders").contains("a1"));
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(KafkaAutoConfiguration.class)
    static class KafkaConfiguration {
        // snippet: kafka-sink-spring
        @Bean
        KafkaSink orderSink(ProducerFactory<?, ?> boot) {
            return KafkaSink.builder(boot.getConfigurationProperties(), "shop.orders")
                    .build();
        }

        @Bean
        FanoutCustomizer ordersToKafka(KafkaSink orderSink) {
            return fanout -> fanout.child("orders-to-kafka", c -> c.of("orders").selfGated(orderSink));
        }
        // end
    }

    private KafkaSink.Builder builder(String topic) {
        return KafkaSink.builder(broker.clientSettings(), topic);
    }

    private FanoutBuilder<Connection> orders() {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                "orders", s -> s.entities("order").partitions(2));
    }

    /** These settings would park an entity almost at once if the sink reported an outage as an ordinary failure. */
    private Fanout<Connection> start(KafkaSink sink) {
        Fanout<Connection> fanout = orders().settings(Settings.defaults()
                        .retryBackoff(Duration.ofMillis(50))
                        .retryBackoffCap(Duration.ofMillis(200))
                        .attempts(1))
                .child("kafka", c -> c.of("orders").selfGated(sink))
                .build();
        fanout.start();
        return fanout;
    }

    private List<String> published(String topic) {
        return broker.read(topic).stream()
                .map(KafkaRecords::decode)
                .map(event -> event.entity().id() + event.version())
                .toList();
    }

    private static void append(Fanout<Connection> fanout, List<Append> appends) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, appends));
    }

    private static Append change(String id, String payload) {
        return Append.to("order", id).event("order.changed", payload);
    }

    private static Event event(long version, String payload) {
        return Events.of(EntityRef.of("order", "a"), version, "order.changed", payload);
    }
}
