// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/** Reads the records that {@link KafkaSink} writes, in any of its layouts. */
public final class KafkaRecords {

    private KafkaRecords() {}

    /**
     * Restores the event that a record holds. Its payload uses {@link Codec#defaultCodec()}.
     *
     * @param record a record, read with {@code ByteArrayDeserializer}
     * @return the event as the sink received it
     * @throws CodecException if {@link KafkaSink} did not write the record
     */
    public static Event decode(ConsumerRecord<byte[], byte[]> record) {
        return decode(record, DefaultCodec.INSTANCE);
    }

    /**
     * Restores the event that a record holds.
     *
     * @param record a record, read with {@code ByteArrayDeserializer}
     * @param codec the codec for {@link Payload#as(Class)}
     * @return the event as the sink received it
     * @throws CodecException if {@link KafkaSink} did not write the record
     */
    public static Event decode(ConsumerRecord<byte[], byte[]> record, Codec codec) {
        Objects.requireNonNull(codec, "codec");
        try {
            return decode(record.headers(), record.value(), codec);
        } catch (CodecException foreign) {
            throw new CodecException(
                    "cannot decode offset " + record.offset() + " of " + record.topic() + "-" + record.partition()
                            + ": " + foreign.getMessage(),
                    foreign.getCause());
        }
    }

    /**
     * Reads a record's entity without decoding its value.
     *
     * @param headers the record's headers
     * @return the entity
     * @throws CodecException if {@link KafkaSink} did not write the record
     */
    public static EntityRef entity(Headers headers) {
        refuseDebezium(headers);
        String tenant = required(headers, HeaderNames.TENANT, EntityRef::checkTenant);
        String type = required(headers, HeaderNames.ENTITY_TYPE, Function.identity());
        return required(headers, HeaderNames.SUBJECT, id -> new EntityRef(tenant, type, id));
    }

    /**
     * Reads a record's {@link Event#gateVersion()} without decoding its value.
     *
     * @param headers the record's headers
     * @return the gate version
     * @throws CodecException if {@link KafkaSink} did not write the record
     */
    public static long gateVersion(Headers headers) {
        refuseDebezium(headers);
        long gateVersion = required(headers, HeaderNames.GATE_VERSION, Long::valueOf);
        if (gateVersion <= 0) {
            throw foreign("an invalid", HeaderNames.GATE_VERSION, null);
        }
        return gateVersion;
    }

    /** Whether a record has the header of Debezium's outbox router, and none of those that only the sink writes. */
    static boolean isFromDebezium(Headers headers) {
        return headers.lastHeader(HeaderNames.DEBEZIUM_ID) != null
                && headers.lastHeader(HeaderNames.GATE_VERSION) == null
                && headers.lastHeader(HeaderNames.VERSION) == null;
    }

    /** Returns the key of the default layout, which differs for any two entities. */
    static String key(EntityRef entity) {
        return keySegment(entity.tenant()) + "/" + keySegment(entity.type()) + "/" + entity.id();
    }

    private static String keySegment(String name) {
        return name.replace("%", "%25").replace("/", "%2F");
    }

    private static Event decode(Headers headers, byte @Nullable [] value, Codec codec) {
        long gateVersion = gateVersion(headers);
        return new Event(
                required(headers, HeaderNames.ID, UUID::fromString),
                entity(headers),
                Event.versionOf(gateVersion),
                required(headers, HeaderNames.TYPE, Function.identity()),
                Payload.of(json(headers, value, codec), codec),
                eventHeaders(headers),
                required(headers, HeaderNames.TIME, Instant::parse),
                "true".equals(text(headers, HeaderNames.DELETED)),
                (int) (gateVersion / (Event.versionOf(Long.MAX_VALUE) + 1)),
                text(headers, HeaderNames.TENANT_SEQUENCE) == null
                        ? 0
                        : required(headers, HeaderNames.TENANT_SEQUENCE, Long::valueOf),
                "true".equals(text(headers, HeaderNames.REPLAYED)));
    }

    private static String json(Headers headers, byte @Nullable [] value, Codec codec) {
        if (text(headers, HeaderNames.SERIALIZED) != null) {
            throw new CodecException(
                    "the sink's own value serializer wrote the record: read it with the matching deserializer, and use"
                            + " KafkaRecords.entity and KafkaRecords.gateVersion for its headers",
                    null);
        }
        if (value == null) {
            return "null";
        }
        String text = new String(value, UTF_8);
        return "true".equals(text(headers, HeaderNames.QUOTED))
                ? Objects.requireNonNullElse(codec.decode(text, String.class), "null")
                : text;
    }

    private static Map<String, String> eventHeaders(Headers headers) {
        String typeHeader = text(headers, HeaderNames.TYPE_HEADER);
        Map<String, String> found = new HashMap<>();
        for (Header header : headers) {
            String name = HeaderNames.unescape(header.key(), typeHeader);
            if (name != null && header.value() != null) {
                found.put(name, new String(header.value(), UTF_8));
            }
        }
        return found;
    }

    private static <V> V required(Headers headers, String name, Function<String, V> parser) {
        String text = text(headers, name);
        if (text == null) {
            throw foreign("no", name, null);
        }
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException | DateTimeParseException invalid) {
            throw foreign("an invalid", name, invalid);
        }
    }

    private static void refuseDebezium(Headers headers) {
        if (isFromDebezium(headers)) {
            throw new CodecException(
                    "the record has Debezium's header id and no version, so KafkaSink did not write it: once your"
                            + " store holds the effects of Debezium's records, set skipDebeziumRecords() on the runner"
                            + " or the gate",
                    null);
        }
    }

    private static CodecException foreign(String problem, String name, @Nullable Throwable cause) {
        return new CodecException(
                "the record has " + problem + " header " + name
                        + ", so KafkaSink did not write it: give other producers a topic of their own",
                cause);
    }

    static @Nullable String text(Headers headers, String name) {
        Header header = headers.lastHeader(name);
        return header == null || header.value() == null ? null : new String(header.value(), UTF_8);
    }

    /** Loads Jackson only if the application passes no codec. */
    private static final class DefaultCodec {
        static final Codec INSTANCE = Codec.defaultCodec();
    }
}
