// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.testkit.Events;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Custom keys, topics and values, on a real broker. */
@Tag("long")
class KafkaSinkCustomRecordsTest {

    private static final EntityRef ORDER = EntityRef.of("order", "42");

    private final Broker broker = Broker.shared();

    @Test
    void events_go_to_their_topic_and_tombstones_to_all() throws Exception {
        String placed = broker.createTopic(1);
        String paid = broker.createTopic(1);
        Event last = Events.of(ORDER, 3, paid, "reason");
        Event deleteWithPayload =
                new Event(last.id(), ORDER, 3, paid, last.payload(), Map.of(), last.occurredAt(), true, 0, 0, false);
        try (KafkaSink sink = builder(placed)
                .topics(Event::type, paid)
                .key(entity -> "o-" + entity.id())
                .build()) {
            applyAll(
                    sink,
                    Events.of(ORDER, 1, placed, 1),
                    Events.of(ORDER, 2, paid, 2),
                    deleteWithPayload,
                    Events.tombstone(ORDER, 4));
            assertThat(sink.apply(Events.of(ORDER, 5, "secret", 5)))
                    .isInstanceOfSatisfying(
                            Outcome.Park.class,
                            park -> assertThat(park.why())
                                    .contains("topics(..)")
                                    .doesNotContain("secret"));
        }
        assertThat(broker.read(placed))
                .map(KafkaSinkCustomRecordsTest::text)
                .containsExactly("o-42=1", "o-42=", "o-42=");
        assertThat(broker.read(paid))
                .map(KafkaSinkCustomRecordsTest::text)
                .containsExactly("o-42=2", "o-42=\"reason\"", "o-42=");
    }

    @Test
    void a_tombstone_is_not_acknowledged_while_one_of_its_topics_is_missing() throws Exception {
        try (KafkaSink sink = builder(broker.createTopic(1))
                .topics(Event::type, "missing-" + UUID.randomUUID())
                .build()) {
            assertThat(sink.apply(List.of(Events.tombstone(ORDER, 1))))
                    .singleElement()
                    .matches(outcome -> !outcome.acknowledged());
        }
    }

    @Test
    void serializers_write_keys_and_values_and_a_failure_stops_at_its_event() throws Exception {
        String topic = broker.createTopic(1);
        try (KafkaSink sink = builder(topic)
                .key(entity -> Long.valueOf(entity.id()), new LongSerializer())
                .value(event -> Long.valueOf(event.payload().json()), new LongSerializer(), "application/x-long")
                .build()) {
            List<Outcome> outcomes = sink.apply(List.of(
                    Events.of(ORDER, 1, "set", 7),
                    Events.tombstone(ORDER, 2),
                    Events.of(ORDER, 3, "set", "text"),
                    Events.of(ORDER, 4, "set", 8)));
            assertThat(outcomes).map(Outcome::acknowledged).containsExactly(true, true, false);
        }
        List<ConsumerRecord<byte[], byte[]>> records = broker.read(topic);
        try (LongDeserializer longs = new LongDeserializer()) {
            assertThat(records)
                    .map(record ->
                            longs.deserialize(topic, record.key()) + "=" + longs.deserialize(topic, record.value()))
                    .containsExactly("42=7", "42=null");
        }
        assertThat(records.get(0).headers().lastHeader("content-type").value())
                .asString(UTF_8)
                .isEqualTo("application/x-long");
        assertThatThrownBy(() -> KafkaRecords.decode(records.get(0))).hasMessageContaining("matching deserializer");
        assertThat(KafkaRecords.decode(records.get(1)).deleted()).isTrue();
    }

    @Test
    void a_shared_key_in_a_compacted_topic_is_reported() throws Exception {
        String topic = broker.createTopic("compacted-" + UUID.randomUUID(), 1, Map.of("cleanup.policy", "compact"));
        try (KafkaSink sink = builder(topic).key(EntityRef::id).build()) {
            applyAll(
                    sink, Events.of(ORDER, 1, "set", 1), Events.of(new EntityRef("other", "order", "42"), 1, "set", 1));
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(sink.storeProblems())
                            .map(Status.Problem::kind)
                            .containsExactly("kafka_key_shared"));
        }
    }

    @Test
    void a_changed_key_in_a_compacted_topic_is_reported() throws Exception {
        String topic = broker.createTopic("compacted-" + UUID.randomUUID(), 1, Map.of("cleanup.policy", "compact"));
        try (KafkaSink before = builder(topic).key(EntityRef::id).build();
                KafkaSink after = builder(topic)
                        .key(entity -> (entity.type().equals("order") ? "o-" : "") + entity.id())
                        .build()) {
            applyAll(before, Events.of(ORDER, 1, "set", 1));
            applyAll(after, Events.tombstone(ORDER, 2));
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(after.storeProblems())
                            .map(Status.Problem::kind)
                            .containsExactly("kafka_key_changed"));
        }
    }

    @Test
    void the_store_id_changes_with_the_key_and_the_topics() {
        assertThat(List.of(
                        storeId(builder("a")),
                        storeId(builder("b")),
                        storeId(builder("a").topics(Event::type, "b")),
                        storeId(builder("a").key(EntityRef::id)),
                        storeId(builder("a").key(entity -> "o-" + entity.id())),
                        storeId(builder("a").debezium(KafkaSink.Encoding.JSON_STRING, KafkaSink.Encoding.PLAIN))))
                .doesNotHaveDuplicates();
        assertThat(storeId(builder("a").topics(Event::type, "b", "c").typeHeader("type")))
                .isEqualTo(storeId(builder("a").topics(Event::type, "c", "b")));
        assertThat(storeId(
                        builder("a").key(entity -> UUID.fromString(entity.id()).toString())))
                .isNotEqualTo(storeId(builder("a")));
    }

    private static String storeId(KafkaSink.Builder builder) {
        try (KafkaSink sink = builder.build()) {
            return sink.storeId().orElseThrow();
        }
    }

    @Test
    void contradictory_options_are_refused() {
        assertThatThrownBy(() -> builder("a").topics(Event::type)).hasMessageContaining("got no topic");
        assertThatThrownBy(() -> builder("a").topics(Event::type, "b c")).hasMessageContaining("invalid topic");
        assertThatThrownBy(() -> builder("a")
                        .value(Event::version, new LongSerializer(), "x/y")
                        .nullTombstones(false)
                        .build())
                .hasMessageContaining("writes no JSON");
    }

    private KafkaSink.Builder builder(String topic) {
        return KafkaSink.builder(broker.clientSettings(), topic).timeout(Duration.ofMinutes(2));
    }

    private static void applyAll(KafkaSink sink, Event... events) throws InterruptedException {
        assertThat(sink.apply(List.of(events))).hasSize(events.length).containsOnly(Outcome.applied());
    }

    private static String text(ConsumerRecord<byte[], byte[]> record) {
        return new String(record.key(), UTF_8) + "="
                + (record.value() == null ? "" : new String(record.value(), UTF_8));
    }
}
