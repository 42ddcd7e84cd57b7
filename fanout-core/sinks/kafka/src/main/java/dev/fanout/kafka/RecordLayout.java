// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.kafka.KafkaSink.Encoding;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Converts events to records. {@link KafkaRecords} does the reverse.
 *
 * @param topic the topic's name, which may hold placeholders
 * @param source the CloudEvents source
 * @param debeziumKey the key's encoding in the Debezium layout, or null for the default layout
 * @param valueEncoding the value's encoding
 * @param nullValues whether a tombstone without a payload has a null value; in the Debezium layout, any such event
 * @param followUps whether a record with a null value may follow a tombstone's record
 * @param tombstonePayloads whether a tombstone's record has its payload
 * @param typeHeader an additional header for the event type, if any
 * @param topicChoice the choice of a topic per event, if any
 * @param customKey computes the application's own key from the topic and the entity, if any
 * @param valueFormat the application's own value, if any
 */
record RecordLayout(
        String topic,
        String source,
        @Nullable Encoding debeziumKey,
        Encoding valueEncoding,
        boolean nullValues,
        boolean followUps,
        boolean tombstonePayloads,
        @Nullable String typeHeader,
        @Nullable TopicChoice topicChoice,
        @Nullable BiFunction<String, EntityRef, byte[]> customKey,
        @Nullable ValueFormat<?> valueFormat) {

    private static final Pattern TOPIC_NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");
    private static final List<String> TRACE_HEADERS = List.of("traceparent", "tracestate");

    static final EntityRef SAMPLE = EntityRef.of("sample", "1");

    static final String TOPIC_RULE = "a topic's name has 1 to 249 ASCII letters, digits, '.', '_' or '-'";

    static String topicOf(String template, EntityRef entity) {
        if (template.indexOf('{') < 0) {
            return template;
        }
        // A tenant that holds the text of a placeholder must not be expanded again.
        return template.replace("{tenant}", entity.tenant().replace('{', '?')).replace("{type}", entity.type());
    }

    static boolean isValidTopic(String name) {
        return TOPIC_NAME.matcher(name).matches() && !name.equals(".") && !name.equals("..");
    }

    /** Whether a fault of one topic must park its entities, so that other topics continue. */
    boolean hasSeveralTopics() {
        return topic.indexOf('{') >= 0 || topicChoice != null;
    }

    /** Returns the topics with their placeholders unexpanded. */
    List<String> topics() {
        return topicChoice == null ? List.of(topic) : topicChoice.topics();
    }

    /** Returns all topics that may hold records of an entity. */
    List<String> topicsOf(EntityRef entity) {
        return topics().stream().map(name -> topicOf(name, entity)).distinct().toList();
    }

    /** Returns an event's records. A tombstone has one for each topic, and only the chosen topic gets its payload. */
    List<ProducerRecord<byte[], byte[]>> records(Event delivered) {
        Event event = delivered.withoutLocalHeaders();
        if (topicChoice == null) {
            return List.of(encode(event));
        }
        String chosen = isBareTombstone(event) ? null : topicOf(topicChoice.choose(event), event.entity());
        return topicsOf(event.entity()).stream()
                .filter(name -> event.deleted() || name.equals(chosen))
                .map(name -> encode(event, name, name.equals(chosen)))
                .toList();
    }

    /** Whether one of an event's records needs a {@link #followUp} if its topic is compacted. */
    boolean needsFollowUp(Event event, ProducerRecord<byte[], byte[]> record) {
        return followUps && event.deleted() && record.value() != null;
    }

    /** Returns the record with which compaction removes a tombstone's key. Its null MUST NOT pass through an encoding. */
    ProducerRecord<byte[], byte[]> followUp(Event event, ProducerRecord<byte[], byte[]> record) {
        Headers headers = new RecordHeaders();
        addHeaders(headers, event.withoutLocalHeaders(), false);
        add(headers, HeaderNames.FOLLOW_UP, "true");
        return new ProducerRecord<>(record.topic(), null, record.key(), null, headers);
    }

    ProducerRecord<byte[], byte[]> encode(Event event) {
        return encode(event, topicOf(topic, event.entity()), !isBareTombstone(event));
    }

    private boolean isBareTombstone(Event event) {
        return event.deleted() && (!tombstonePayloads || event.payload().json().equals("null"));
    }

    /** Leaves the timestamp to the producer: with the event's time, retention could delete a replay at once. */
    private ProducerRecord<byte[], byte[]> encode(Event event, String name, boolean withPayload) {
        byte[] key = key(name, event.entity());
        // The serializer's headers come first, because readers take the last header of a name.
        Headers headers = new RecordHeaders();
        byte[] value = null;
        if (valueFormat == null) {
            value = value(event, withPayload ? event.payload().json() : "null");
        } else if (withPayload) {
            value = valueFormat.serialize(name, headers, event);
        }
        addHeaders(headers, event, value != null);
        addFlag(headers, HeaderNames.SERIALIZED, valueFormat != null && withPayload);
        return new ProducerRecord<>(name, null, key, value, headers);
    }

    /** Returns a record with the topic and key of an arbitrary entity. */
    ProducerRecord<byte[], byte[]> sample() {
        return new ProducerRecord<>(topicOf(topic, SAMPLE), key(SAMPLE), new byte[0]);
    }

    /** Returns the key of an entity's records in a topic. */
    byte[] key(String name, EntityRef entity) {
        return customKey == null ? key(entity) : customKey.apply(name, entity);
    }

    private byte[] key(EntityRef entity) {
        return debeziumKey == null ? KafkaRecords.key(entity).getBytes(UTF_8) : bytes(entity.id(), debeziumKey);
    }

    private byte @Nullable [] value(Event event, String json) {
        if (json.equals("null")) {
            return nullValues && (event.deleted() || debeziumKey != null) ? null : json.getBytes(UTF_8);
        }
        return bytes(valueEncoding == Encoding.EXPANDED_JSON ? ExpandedJson.of(json) : json, valueEncoding);
    }

    private void addHeaders(Headers headers, Event event, boolean hasValue) {
        String id = event.id().toString();
        if (debeziumKey != null) {
            add(headers, HeaderNames.DEBEZIUM_ID, id);
        }
        add(headers, HeaderNames.SPEC_VERSION, "1.0");
        add(headers, HeaderNames.ID, id);
        add(headers, HeaderNames.SOURCE, source);
        add(headers, HeaderNames.TYPE, event.type());
        add(headers, HeaderNames.TIME, event.occurredAt().toString());
        add(headers, HeaderNames.SUBJECT, event.entity().id());
        add(headers, HeaderNames.TENANT, event.entity().tenant());
        add(headers, HeaderNames.ENTITY_TYPE, event.entity().type());
        add(headers, HeaderNames.VERSION, Long.toString(event.version()));
        add(headers, HeaderNames.GATE_VERSION, Long.toString(event.gateVersion()));
        if (event.tenantSequence() != 0) {
            add(headers, HeaderNames.TENANT_SEQUENCE, Long.toString(event.tenantSequence()));
        }
        if (hasValue) {
            add(
                    headers,
                    HeaderNames.CONTENT_TYPE,
                    valueFormat == null ? "application/json" : valueFormat.contentType());
        }
        addFlag(headers, HeaderNames.DELETED, event.deleted());
        addFlag(headers, HeaderNames.REPLAYED, event.replayed());
        addFlag(headers, HeaderNames.QUOTED, valueEncoding == Encoding.JSON_STRING);
        if (typeHeader != null) {
            add(headers, typeHeader, event.type());
            add(headers, HeaderNames.TYPE_HEADER, typeHeader);
        }
        event.headers().forEach((name, value) -> {
            add(headers, HeaderNames.escape(name, typeHeader), value);
            if (TRACE_HEADERS.contains(name)) {
                add(headers, "ce_" + name, value);
            }
        });
    }

    private static void add(Headers headers, String name, String value) {
        headers.add(name, value.getBytes(UTF_8));
    }

    private static void addFlag(Headers headers, String name, boolean set) {
        if (set) {
            add(headers, name, "true");
        }
    }

    private static byte[] bytes(String text, Encoding encoding) {
        return (encoding == Encoding.JSON_STRING ? quoted(text) : text).getBytes(UTF_8);
    }

    /** Escapes as Kafka Connect's JsonConverter does, because a key's bytes select its partition. */
    private static String quoted(String text) {
        StringBuilder out = new StringBuilder(text.length() + 16).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int shortForm = "\"\\\b\f\n\r\t".indexOf(c);
            if (shortForm >= 0) {
                out.append('\\').append("\"\\bfnrt".charAt(shortForm));
            } else if (c < ' ' || Character.isSurrogate(c)) {
                out.append("\\u").append(HexFormat.of().withUpperCase().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }
}
