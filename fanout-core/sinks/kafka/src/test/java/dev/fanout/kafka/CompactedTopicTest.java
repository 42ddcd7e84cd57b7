// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.deletion;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.kafka.KafkaSink.Encoding;
import dev.fanout.testkit.Events;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which records a deletion gets under each cleanup policy, on a real broker. */
@Tag("long")
class CompactedTopicTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final EntityRef ASSET = EntityRef.of("asset", "a");
    private static final Event DELETION = deletion(ASSET, 2);
    private static final String PAYLOAD = "\"worn\"";
    private static final String NO_VALUE = "(no value)";

    private final Broker broker = Broker.shared();
    private final String prefix = UUID.randomUUID() + "-";

    @ParameterizedTest
    @ValueSource(strings = {"compact", "compact,delete"})
    void a_null_record_follows_the_first_deletion_of_a_new_sink(String policy) throws Exception {
        String topic = topic("state", policy);
        publish(builder(topic), DELETION, TestRecords.event("a", 3));

        assertThat(values(topic)).containsExactly(PAYLOAD, NO_VALUE, "\"name 3\"");
        List<ConsumerRecord<byte[], byte[]>> records = broker.read(topic);
        assertThat(records.get(1).key()).isEqualTo(records.get(0).key());
        assertThat(records.get(1).headers().lastHeader("content-type")).isNull();
        assertThat(KafkaRecords.decode(records.get(1)))
                .usingRecursiveComparison()
                .ignoringFields("payload")
                .isEqualTo(DELETION);
    }

    @Test
    void a_deletion_is_not_acknowledged_without_its_null_record() throws Exception {
        Event first = TestRecords.event("b", 1);
        try (KafkaSink sink = builder(topic("state", "compact"))
                .build(settings ->
                        new MockProducer<>(true, null, new ByteArraySerializer(), new ByteArraySerializer()) {
                            @Override
                            public synchronized Future<RecordMetadata> send(
                                    ProducerRecord<byte[], byte[]> record, Callback callback) {
                                if (record.value() == null) {
                                    throw new KafkaException("refused");
                                }
                                return super.send(record, callback);
                            }
                        })) {
            assertThat(sink.apply(List.of(first, DELETION, first)))
                    .map(Outcome::acknowledged)
                    .containsExactly(true, false);
        }
    }

    @Test
    void each_topic_is_judged_by_its_own_policy() throws Exception {
        String assets = topic("asset", "compact");
        String orders = topic("order", "delete");
        publish(builder(prefix + "{type}"), deletion(EntityRef.of("order", "1"), 1), DELETION);

        assertThat(values(assets)).containsExactly(PAYLOAD, NO_VALUE);
        assertThat(values(orders)).containsExactly(PAYLOAD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"JSON_STRING", "EXPANDED_JSON"})
    void a_null_record_follows_the_text_null_in_every_compacted_topic(Encoding encoding) throws Exception {
        String state = topic("state", "compact");
        String log = topic("log", "delete");
        publish(
                builder(log).topics(event -> log, state).debezium(Encoding.PLAIN, encoding),
                Events.tombstone(ASSET, 1),
                DELETION);

        assertThat(values(state)).containsExactly("null", NO_VALUE, "null", NO_VALUE);
        assertThat(values(log)).hasSize(2).startsWith("null").doesNotContain(NO_VALUE);
    }

    @Test
    void a_custom_value_does_not_turn_the_null_into_text() throws Exception {
        String topic = topic("state", "compact");
        Serializer<String> printing = (name, value) -> String.valueOf(value).getBytes(UTF_8);
        publish(
                builder(topic)
                        .value(
                                event -> event.version() == 4
                                        ? null
                                        : event.payload().json(),
                                printing,
                                "text/plain"),
                DELETION,
                Events.tombstone(ASSET, 3),
                deletion(ASSET, 4));

        assertThat(values(topic)).containsExactly(PAYLOAD, NO_VALUE, NO_VALUE, NO_VALUE);
        assertThat(KafkaRecords.decode(broker.read(topic).get(1)).deleted()).isTrue();
    }

    @Test
    void an_explicit_choice_gives_one_record_and_keeps_the_store_id() throws Exception {
        String topic = topic("state", "compact");
        publish(builder(topic).tombstonePayloads(false), DELETION);
        publish(builder(topic).nullTombstones(false), DELETION);

        assertThat(values(topic)).containsExactly(NO_VALUE, PAYLOAD);
        try (KafkaSink before = builder(topic).build();
                KafkaSink after = builder(topic).tombstonePayloads(false).build()) {
            assertThat(after.storeId()).isPresent().isEqualTo(before.storeId());
        }
    }

    @Test
    void a_changed_policy_applies_to_the_next_deletion() throws Exception {
        String topic = topic("state", "delete");
        try (KafkaSink sink = builder(topic).build()) {
            apply(sink, DELETION);
            setPolicy(topic, "compact");
            apply(sink, DELETION);
            setPolicy(topic, "delete");
            apply(sink, DELETION);
        }
        assertThat(values(topic)).containsExactly(PAYLOAD, PAYLOAD, NO_VALUE, PAYLOAD);
    }

    @Test
    void without_the_permission_a_null_record_follows() throws Exception {
        String topic = topic("state", "compact");
        broker.deny(topic, AclOperation.DESCRIBE_CONFIGS);
        try (KafkaSink sink = builder(topic).build()) {
            apply(sink, Events.tombstone(ASSET, 1));
            apply(sink, DELETION);
            assertThat(sink.storeProblems()).isEmpty();
        }
        assertThat(values(topic)).containsExactly(NO_VALUE, PAYLOAD, NO_VALUE);
    }

    @Test
    void without_the_permission_a_layout_without_null_values_sends_one_record() throws Exception {
        String topic = topic("log", "delete");
        broker.deny(topic, AclOperation.DESCRIBE_CONFIGS);
        publish(builder(topic).nullTombstones(false), DELETION);
        publish(builder(topic).debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON), DELETION);
        assertThat(values(topic)).hasSize(2).doesNotContain(NO_VALUE);

        publish(builder(topic).debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON).nullTombstones(true), DELETION);
        assertThat(values(topic)).hasSize(4).endsWith(NO_VALUE);
    }

    @Test
    void a_deletion_can_be_the_first_use_of_a_topic_that_the_brokers_create() {
        try (Broker creating = Broker.start("auto.create.topics.enable=true", "log.cleanup.policy=compact")) {
            for (String topic : List.of("fixed", "{type}")) {
                try (KafkaSink sink =
                        KafkaSink.builder(creating.clientSettings(), topic).build()) {
                    await().atMost(PATIENCE).until(() -> sink.apply(DELETION).acknowledged());
                }
                assertThat(creating.read(RecordLayout.topicOf(topic, ASSET)))
                        .map(CompactedTopicTest::value)
                        .containsExactly(PAYLOAD, NO_VALUE);
            }
        }
    }

    @Test
    void a_deletion_for_a_topic_that_is_deleted_while_in_use_is_parked() throws Exception {
        String topic = topic("asset", "compact");
        try (KafkaSink sink = builder(prefix + "{type}").build()) {
            apply(sink, DELETION);
            Broker.join(broker.admin().deleteTopics(List.of(topic)).all());

            await().atMost(PATIENCE).until(() -> sink.apply(DELETION) instanceof Outcome.Park);
        }
    }

    @Test
    void the_runner_applies_the_deletion_once() throws Exception {
        String topic = topic("state", "compact");
        Event last = TestRecords.event("b", 1);
        publish(builder(topic), DELETION, last);

        List<Event> applied = new CopyOnWriteArrayList<>();
        try (KafkaProjectionRunner runner = KafkaProjectionRunner.builder(broker.clientSettings(), prefix + "group")
                .topics(topic)
                .selfGated(event -> {
                    applied.add(event);
                    return Outcome.applied();
                })
                .build()) {
            runner.start();
            await().atMost(PATIENCE).until(() -> applied.contains(last));
        }
        assertThat(applied).containsExactly(DELETION, last);
    }

    @Test
    void compaction_removes_the_deleted_key() throws Exception {
        String topic = broker.createTopic(
                prefix + "state",
                1,
                Map.of(
                        "cleanup.policy", "compact",
                        "segment.ms", "100",
                        "min.cleanable.dirty.ratio", "0",
                        "delete.retention.ms", "0"));
        try (KafkaSink sink = builder(topic).build()) {
            apply(sink, TestRecords.event("a", 1), DELETION);

            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
                apply(sink, TestRecords.event("b", 1)); // Compaction skips the active segment, so roll it.
                assertThat(broker.read(topic))
                        .map(record -> new String(record.key(), UTF_8))
                        .containsOnly("default/asset/b");
            });
        }
    }

    private String topic(String name, String policy) {
        return broker.createTopic(prefix + name, 1, Map.of("cleanup.policy", policy));
    }

    private void setPolicy(String topic, String policy) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry("cleanup.policy", policy), AlterConfigOp.OpType.SET);
        Broker.join(broker.admin()
                .incrementalAlterConfigs(Map.of(resource, List.of(change)))
                .all());
        await().atMost(PATIENCE)
                .until(() -> Broker.join(broker.admin()
                                .describeConfigs(List.of(resource))
                                .all())
                        .get(resource)
                        .get("cleanup.policy")
                        .value()
                        .equals(policy));
    }

    private KafkaSink.Builder builder(String topic) {
        return KafkaSink.builder(broker.clientSettings(), topic);
    }

    private static void publish(KafkaSink.Builder builder, Event... events) throws InterruptedException {
        try (KafkaSink sink = builder.build()) {
            apply(sink, events);
        }
    }

    private static void apply(KafkaSink sink, Event... events) throws InterruptedException {
        assertThat(sink.apply(List.of(events))).hasSize(events.length).containsOnly(Outcome.applied());
    }

    private List<String> values(String topic) {
        return broker.read(topic).stream().map(CompactedTopicTest::value).toList();
    }

    private static String value(ConsumerRecord<byte[], byte[]> record) {
        return record.value() == null ? NO_VALUE : new String(record.value(), UTF_8);
    }
}
