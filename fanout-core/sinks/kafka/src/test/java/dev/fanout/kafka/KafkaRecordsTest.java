// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.kafka.KafkaSink.Encoding;
import dev.fanout.testkit.Events;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaRecordsTest {

    private static final EntityRef ORDER = new EntityRef("acme", "order", "42");
    private static final Event PLACED = event(ORDER, "{\"total\": 5}", Map.of(), false);

    @ParameterizedTest
    @ValueSource(strings = {"default", "PLAIN", "JSON_STRING"})
    void every_part_of_an_event_survives_every_layout(String layout) {
        KafkaSink.Builder builder = builder().typeHeader("eventType");
        if (!layout.equals("default")) {
            builder.debezium(Encoding.valueOf(layout), Encoding.valueOf(layout));
        }
        String odd = "a/b%2F \"\\\n\u0001é😀";
        Map<String, String> headers = new HashMap<>(Map.of("empty", "", Event.REVISION_HEADER, "3"));
        Stream.of("id", "ce_id", "CE_TENANT", "ce_deleted", "content-type", "eventType", "traceparent", "é 😀")
                .forEach(name -> headers.put(name, odd));
        headers.put("fanout_header_id", "escaped twice");
        headers.put("fanout_quoted", "true");
        EntityRef entity = new EntityRef("é/%😀", "a b/c", odd);

        for (Event event : List.of(
                event(entity, "{\"a\": \"\\\"\\n😀\"}", headers, false),
                event(entity, "\"null\"", headers, false).asReplayed(),
                event(entity, "null", Map.of(), false).in(32_767),
                event(entity, "{\"reason\": 1}", Map.of(), true),
                event(entity, "null", Map.of("fanout-erased", "true"), true))) {
            ConsumerRecord<byte[], byte[]> record = record(builder, event);
            assertThat(KafkaRecords.decode(record)).isEqualTo(event);
            assertThat(KafkaRecords.entity(record.headers())).isEqualTo(entity);
            assertThat(KafkaRecords.gateVersion(record.headers())).isEqualTo(event.gateVersion());
        }
    }

    @Test
    void a_record_is_a_cloud_event_in_binary_mode() {
        Event traced = event(ORDER, "{\"total\": 5}", Map.of("traceparent", "00-a-b-01"), false);
        ConsumerRecord<byte[], byte[]> record = record(builder().source("/shop/2"), traced.in(1));

        assertThat(record.key()).asString(UTF_8).isEqualTo("acme/order/42");
        assertThat(record.value()).asString(UTF_8).isEqualTo("{\"total\": 5}");
        assertThat(Stream.of(record.headers().toArray()).map(h -> h.key() + "=" + new String(h.value(), UTF_8)))
                .containsExactlyInAnyOrder(
                        "ce_specversion=1.0",
                        "ce_id=" + traced.id(),
                        "ce_source=/shop/2",
                        "ce_type=order.placed",
                        "ce_time=2020-02-03T04:05:06.000007Z",
                        "ce_subject=42",
                        "ce_tenant=acme",
                        "ce_entitytype=order",
                        "ce_entityversion=7",
                        "ce_gateversion=281474976710663",
                        "ce_tenantsequence=9",
                        "content-type=application/json",
                        "traceparent=00-a-b-01",
                        "ce_traceparent=00-a-b-01");
    }

    @Test
    void local_headers_reach_no_record_and_no_envelope() {
        Map<String, String> headers = new HashMap<>(Map.of("traceparent", "00-a-b-01", "localized", "yes"));
        Stream.of("mdc-user", "MDC-User", "local-auth-user", "Local-Roles").forEach(name -> headers.put(name, "alice"));
        Event deleted = event(ORDER, "1", headers, true);

        for (KafkaSink.Builder builder : List.of(
                builder(),
                builder().debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON),
                builder().topics(event -> "orders", "refunds"),
                builder().value(event -> event.headers().toString(), new StringSerializer(), "text/plain"))) {
            RecordLayout layout = builder.layout();
            assertThat(layout.records(deleted))
                    .flatMap(record -> List.of(record, layout.followUp(deleted, record)))
                    .allSatisfy(record -> {
                        assertThat(record.headers())
                                .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                                .contains("traceparent=00-a-b-01", "localized=yes")
                                .noneMatch(header -> header.contains("alice"));
                        assertThat(record.value() == null ? "" : new String(record.value(), UTF_8))
                                .doesNotContain("alice");
                    });
        }
    }

    @Test
    void the_headers_of_a_dead_letter_copy_are_not_part_of_the_event() {
        ConsumerRecord<byte[], byte[]> record = record(builder(), PLACED);
        record.headers().add("kafka_dlt-original-offset", new byte[8]);

        assertThat(KafkaRecords.decode(record)).isEqualTo(PLACED);
    }

    @Test
    void different_entities_have_different_keys() {
        assertThat(Stream.of(
                                new EntityRef("a/b", "c", "d"),
                                new EntityRef("a%2Fb", "c", "d"),
                                new EntityRef("a", "b/c", "d"),
                                new EntityRef("a", "b", "c/d"))
                        .map(KafkaRecords::key))
                .doesNotHaveDuplicates();
    }

    @Test
    void only_a_tombstone_without_a_payload_has_a_null_value() {
        Event tombstone = Events.tombstone(ORDER, 2);
        KafkaSink.Builder debezium = builder().debezium(Encoding.PLAIN, Encoding.JSON_STRING);

        assertThat(record(builder(), tombstone).value()).isNull();
        assertThat(record(builder(), event(ORDER, "null", Map.of(), false)).value())
                .isNotNull();
        assertThat(record(debezium, tombstone).value()).asString(UTF_8).isEqualTo("null");
        assertThat(record(debezium.nullTombstones(true), tombstone).value()).isNull();
    }

    @Test
    void without_tombstone_payloads_every_tombstone_is_one_without_a_payload() {
        Event deleted = event(ORDER, "{\"reason\": 1}", Map.of("origin", "shop"), true);
        Function<Event, String> notCalled = event -> {
            throw new AssertionError("called for a tombstone");
        };

        assertThat(record(builder(), deleted).value()).isNotNull();
        assertThat(record(builder().tombstonePayloads(false), PLACED).value()).isNotNull();
        for (KafkaSink.Builder builder : List.of(
                builder(),
                builder().debezium(Encoding.PLAIN, Encoding.PLAIN),
                builder().debezium(Encoding.JSON_STRING, Encoding.JSON_STRING).nullTombstones(true),
                builder().debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON).nullTombstones(true),
                builder().value(notCalled, new StringSerializer(), "text/plain"))) {
            ConsumerRecord<byte[], byte[]> record = record(builder.tombstonePayloads(false), deleted);
            Event decoded = KafkaRecords.decode(record);

            assertThat(record.value()).isNull();
            assertThat(record.headers().lastHeader("content-type")).isNull();
            assertThat(decoded.payload().json()).isEqualTo("null");
            assertThat(decoded)
                    .usingRecursiveComparison()
                    .ignoringFields("payload")
                    .isEqualTo(deleted);
        }
        assertThat(builder()
                        .topics(notCalled, "refunds")
                        .tombstonePayloads(false)
                        .layout()
                        .records(deleted))
                .allMatch(record -> record.value() == null)
                .map(ProducerRecord::topic)
                .containsExactly("orders", "refunds");
    }

    @Test
    void tombstones_without_payloads_are_refused_while_null_tombstones_are_off() {
        for (KafkaSink.Builder builder :
                List.of(builder().nullTombstones(false), builder().debezium(Encoding.PLAIN, Encoding.JSON_STRING))) {
            assertThatThrownBy(builder.tombstonePayloads(false)::build)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("tombstonePayloads(false)", "nullTombstones(true)");
        }
    }

    @Test
    void the_debezium_layout_has_the_topic_key_header_and_values_of_the_outbox_router() {
        KafkaSink.Builder builder = KafkaSink.builder(Map.of(), "outbox.event.{type}");
        ConsumerRecord<byte[], byte[]> plain = record(builder.debezium(Encoding.PLAIN, Encoding.PLAIN), PLACED);
        ConsumerRecord<byte[], byte[]> quoted =
                record(builder.debezium(Encoding.JSON_STRING, Encoding.JSON_STRING), PLACED);

        assertThat(plain.topic()).isEqualTo("outbox.event.order");
        assertThat(plain.headers().lastHeader("id").value())
                .asString(UTF_8)
                .isEqualTo(PLACED.id().toString());
        assertThat(plain.key()).asString(UTF_8).isEqualTo("42");
        assertThat(plain.value()).asString(UTF_8).isEqualTo("{\"total\": 5}");
        assertThat(quoted.key()).asString(UTF_8).isEqualTo("\"42\"");
        assertThat(quoted.value()).asString(UTF_8).isEqualTo("\"{\\\"total\\\": 5}\"");
    }

    @Test
    void a_null_payload_has_the_value_that_the_converter_writes() {
        for (Event event : List.of(event(ORDER, "null", Map.of(), false), Events.tombstone(ORDER, 2))) {
            KafkaSink.Builder string = builder().debezium(Encoding.PLAIN, Encoding.PLAIN);
            KafkaSink.Builder expanded = builder().debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON);

            assertThat(record(string, event).value()).isNull();
            assertThat(KafkaRecords.decode(record(string, event))).isEqualTo(event);
            assertThat(record(expanded, event).value()).asString(UTF_8).isEqualTo("null");
            assertThat(record(expanded.nullTombstones(true), event).value()).isNull();
            // Earlier releases wrote this record by default.
            ConsumerRecord<byte[], byte[]> text = record(string.nullTombstones(false), event);
            assertThat(text.value()).asString(UTF_8).isEqualTo("null");
            assertThat(KafkaRecords.decode(text)).isEqualTo(event);
        }
    }

    /** Except in the last two cases, Debezium 3.7.1 with JsonConverter writes the same members and values. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"a": null, "b": 1}                                   | {"b":1}
            {"a": {"x": null}, "b": {}}                           | {"a":{},"b":{}}
            {"a": [], "b": [1, null]}                             | {"b":[1,null]}
            {"a": [{"x": null, "y": 1}]}                          | {"a":[{"y":1}]}
            {"a": [{"x": null, "y": 1}, {"x": 2, "y": null}]}     | {"a":[{"y":1,"x":null},{"y":null,"x":2}]}
            {"a": [{"x": 1}, {"y": 2}]}                           | {"a":[{"x":1,"y":null},{"x":null,"y":2}]}
            {"a": [[{"x": null, "y": 1}]]}                        | {"a":[[{"y":1}]]}
            {"a": [{"x": []}, {"x": [1]}]}                        | {"a":[{"x":[]},{"x":[1]}]}
            {"a": [{"n": {"x": null}}, {"n": {"x": 1}}]}          | {"a":[{"n":{"x":null}},{"n":{"x":1}}]}
            {"a": "null", "b\\"": ": null, }\\\\", "c": 10.50} | {"a":"null","b\\"":": null, }\\\\","c":10.50}
            -12                                                   | -12
            """)
    void expanded_json_omits_members_without_a_type(String payload, String value) {
        KafkaSink.Builder expanded = builder().debezium(Encoding.PLAIN, Encoding.EXPANDED_JSON);
        ConsumerRecord<byte[], byte[]> record = record(expanded, event(ORDER, payload, Map.of(), false));

        assertThat(record.value()).asString(UTF_8).isEqualTo(value);
        assertThat(KafkaRecords.decode(record).payload().json()).isEqualTo(value);
    }

    @Test
    void a_foreign_record_is_refused_with_its_position() {
        assertThatThrownBy(() -> KafkaRecords.decode(new ConsumerRecord<>("orders", 3, 17, new byte[0], new byte[0])))
                .isInstanceOf(CodecException.class)
                .hasMessageContainingAll("offset 17 of orders-3", "KafkaSink did not write it");
    }

    @ParameterizedTest
    @CsvSource({"ce_id,x", "ce_time,x", "ce_gateversion,x", "ce_gateversion,-1", "ce_tenant,''", "ce_subject,''"})
    void an_invalid_header_is_named(String name, String value) {
        ConsumerRecord<byte[], byte[]> record = record(builder(), PLACED);
        record.headers().add(name, value.getBytes(UTF_8));

        assertThatThrownBy(() -> KafkaRecords.decode(record))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("invalid header " + name);
    }

    private static KafkaSink.Builder builder() {
        return KafkaSink.builder(Map.of(), "orders");
    }

    private static Event event(EntityRef entity, String json, Map<String, String> headers, boolean deleted) {
        Payload payload = Payload.of(json, Codec.defaultCodec());
        Instant time = Instant.parse("2020-02-03T04:05:06.000007Z");
        return new Event(UUID.randomUUID(), entity, 7, "order.placed", payload, headers, time, deleted, 0, 9, false);
    }

    private static ConsumerRecord<byte[], byte[]> record(KafkaSink.Builder builder, Event event) {
        ProducerRecord<byte[], byte[]> sent = builder.layout().encode(event);
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(sent.topic(), 0, 0, sent.key(), sent.value());
        sent.headers().forEach(header -> record.headers().add(header));
        return record;
    }
}
