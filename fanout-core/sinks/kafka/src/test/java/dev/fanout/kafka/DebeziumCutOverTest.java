// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;

/** Follows the manual's cut-over. A plain producer stands for the connector. */
@Tag("long")
@FanoutTest
class DebeziumCutOverTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Broker broker = Broker.shared();
    private final List<String> applied = new CopyOnWriteArrayList<>();

    @Test
    void a_paused_child_publishes_behind_the_connector_and_the_runner_skips_the_old_records(TestDatabase database)
            throws Exception {
        String topic = broker.createTopic("outbox.event.Order", 1);
        database.reset();
        try (var pool = database.pool(6);
                AnnotationConfigApplicationContext spring = new AnnotationConfigApplicationContext()) {
            spring.getEnvironment()
                    .getPropertySources()
                    .addFirst(new MapPropertySource("test", Map.of("kafka.servers", broker.bootstrapServers())));
            spring.register(Beans.class);
            spring.refresh();
            FanoutBuilder<Connection> builder =
                    Fanout.builder(PostgresStore.of(pool)).stream("outbox", s -> s.entities("Order"));
            spring.getBean(FanoutCustomizer.class).customize(builder);
            try (Fanout<Connection> fanout = builder.build()) {
                fanout.children().pause("outbox-to-kafka");
                fanout.start();
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("Order", "42").event("OrderPaid", 2)));
                TestRecords.send(broker, List.of(TestRecords.debezium(topic), TestRecords.debezium(topic)));

                fanout.children().resume("outbox-to-kafka");
                await().atMost(PATIENCE).until(() -> broker.read(topic).size() == 3);
            }
        }
        assertThat(broker.read(topic))
                .extracting(record -> new String(record.key(), UTF_8) + "=" + new String(record.value(), UTF_8))
                .containsExactly("42=1", "42=1", "42=2");

        try (KafkaProjectionRunner runner = runner(topic).build()) {
            runner.start();
            await().atMost(PATIENCE).until(() -> runner.problems().toString().contains("skipDebeziumRecords()"));
        }
        assertThat(applied).isEmpty();
        try (KafkaProjectionRunner runner = runner(topic).skipDebeziumRecords().build()) {
            runner.start();
            await().atMost(PATIENCE).until(() -> applied.equals(List.of("OrderPaid")));
        }
    }

    @Test
    void an_erasure_ends_with_a_null_value_in_a_compacted_topic(TestDatabase database) throws Exception {
        String topic = broker.createTopic("outbox.event.Customer", 1, Map.of("cleanup.policy", "compact"));
        database.reset();
        Beans beans = new Beans();
        try (var pool = database.pool(6);
                KafkaSink sink = beans.outboxSink(broker.bootstrapServers())) {
            FanoutBuilder<Connection> builder =
                    Fanout.builder(PostgresStore.of(pool)).stream("outbox", s -> s.entities("Customer"));
            beans.outboxToKafka(sink).customize(builder);
            try (Fanout<Connection> fanout = builder.build()) {
                fanout.start();
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("Customer", "7").event("CustomerMoved", 1)));
                Drained.await(fanout, PATIENCE);
                fanout.erase(EntityRef.of("Customer", "7"));
                Drained.await(fanout, PATIENCE);
            }
        }
        assertThat(broker.read(topic))
                .map(record -> record.value() == null ? null : new String(record.value(), UTF_8))
                .containsExactly("1", "null", null);
    }

    private KafkaProjectionRunner.Builder runner(String topic) {
        return KafkaProjectionRunner.builder(broker.clientSettings(), "group-" + UUID.randomUUID())
                .topics(topic)
                .selfGated(event -> {
                    applied.add(event.type());
                    return Outcome.applied();
                });
    }

    static class Beans {
        // snippet: from-debezium-beans
        @Bean
        KafkaSink outboxSink(@Value("${kafka.servers}") String servers) {
            return KafkaSink.builder(Map.of("bootstrap.servers", servers), "outbox.event.{type}")
                    .debezium(KafkaSink.Encoding.PLAIN, KafkaSink.Encoding.EXPANDED_JSON) // key, value
                    .build();
        }

        @Bean
        FanoutCustomizer outboxToKafka(KafkaSink outboxSink) {
            return fanout -> fanout.child("outbox-to-kafka", c -> c.of("outbox").selfGated(outboxSink));
        }
        // end
    }
}
