// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Codec;
import dev.fanout.Event;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.processor.api.FixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyProcessorContext;
import org.apache.kafka.streams.processor.api.FixedKeyProcessorSupplier;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;

/**
 * A Kafka Streams processor that drops repeated and stale versions from a topic that {@link KafkaSink} writes. Pass it
 * to {@code KStream.processValues} directly after the source. It needs the optional dependency {@code kafka-streams}.
 *
 * <pre>{@code
 * streams.stream("placed-orders", Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
 *         .processValues(KafkaVersionGate.records(Stores.persistentKeyValueStore("gate")))
 *         .to("placed-orders-gated", Produced.valueSerde(Serdes.ByteArray()));
 * }</pre>
 *
 * <p>A state store keeps each entity's highest {@link Event#gateVersion()}. A tombstone's entry stays, so an older event
 * cannot recreate a deleted entity. The null record that follows a deletion in a compacted topic counts as a repeat. If
 * the records go on to another compacted topic, set {@link KafkaSink.Builder#tombstonePayloads} to false.
 *
 * <p>With {@code processing.guarantee=exactly_once_v2}, downstream topics and state stores receive each version at most
 * once and in increasing order. With {@code at_least_once}, the records after the last commit can pass again after a
 * crash, and the entity's newest version passes last. An effect outside Kafka can repeat in both modes.
 *
 * <p>A record that cannot be decoded throws, which invokes the application's processing exception handler. By default,
 * that stops the application. The state store grows with the number of entities ever seen.
 *
 * @param <V> the type of the forwarded values
 */
public final class KafkaVersionGate<V> implements FixedKeyProcessorSupplier<byte[], byte[], V> {

    private final StoreBuilder<KeyValueStore<String, byte[]>> store;
    private final Function<ConsumerRecord<byte[], byte[]>, V> output;
    private final boolean skipsDebezium;

    private KafkaVersionGate(KeyValueBytesStoreSupplier store, Function<ConsumerRecord<byte[], byte[]>, V> output) {
        this(
                Stores.keyValueStoreBuilder(store, Serdes.String(), Serdes.ByteArray())
                        .withCachingEnabled(),
                output,
                false);
    }

    private KafkaVersionGate(
            StoreBuilder<KeyValueStore<String, byte[]>> store,
            Function<ConsumerRecord<byte[], byte[]>, V> output,
            boolean skipsDebezium) {
        this.store = store;
        this.output = output;
        this.skipsDebezium = skipsDebezium;
    }

    /**
     * Creates a gate that forwards decoded events, with the {@linkplain Codec#defaultCodec() default codec}.
     *
     * @param store the state store, such as {@code Stores.persistentKeyValueStore("gate")}; it must not evict entries
     * @return the gate, which adds its store to the topology
     */
    public static KafkaVersionGate<Event> events(KeyValueBytesStoreSupplier store) {
        return events(store, Codec.defaultCodec());
    }

    /**
     * Creates a gate that forwards decoded events.
     *
     * @param store the state store; it must not evict entries
     * @param codec the codec that decodes payloads
     * @return the gate, which adds its store to the topology
     */
    public static KafkaVersionGate<Event> events(KeyValueBytesStoreSupplier store, Codec codec) {
        Objects.requireNonNull(codec, "codec");
        return new KafkaVersionGate<>(store, record -> KafkaRecords.decode(record, codec));
    }

    /**
     * Creates a gate that forwards records unchanged, for example to another topic.
     *
     * @param store the state store; it must not evict entries
     * @return the gate, which adds its store to the topology
     */
    public static KafkaVersionGate<byte[]> records(KeyValueBytesStoreSupplier store) {
        return new KafkaVersionGate<>(store, ConsumerRecord::value);
    }

    /**
     * Returns a gate that drops the records that Debezium's outbox router wrote before a cut-over, instead of throwing.
     * They have the header {@code id} and no version.
     *
     * @return a gate to use instead of this one
     */
    public KafkaVersionGate<V> skipDebeziumRecords() {
        return new KafkaVersionGate<>(store, output, true);
    }

    @Override
    public FixedKeyProcessor<byte[], byte[], V> get() {
        return new GateProcessor();
    }

    @Override
    public Set<StoreBuilder<?>> stores() {
        return Set.of(store);
    }

    /** An entity's highest gate version, and the position of the record that carried it. The layout is persistent. */
    private record Gate(long version, long offset, String topic) {

        static Gate parse(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return new Gate(in.getLong(), in.getLong(), UTF_8.decode(in).toString());
        }

        byte[] bytes() {
            byte[] name = topic.getBytes(UTF_8);
            return ByteBuffer.allocate(2 * Long.BYTES + name.length)
                    .putLong(version)
                    .putLong(offset)
                    .put(name)
                    .array();
        }

        boolean isReplayedBy(Gate arriving) {
            return arriving.offset >= 0 && arriving.offset <= offset && arriving.topic.equals(topic);
        }
    }

    @SuppressWarnings("NullAway.Init") // Kafka Streams calls init first.
    private final class GateProcessor implements FixedKeyProcessor<byte[], byte[], V> {

        private FixedKeyProcessorContext<byte[], V> context;
        private KeyValueStore<String, byte[]> gates;

        @Override
        public void init(FixedKeyProcessorContext<byte[], V> context) {
            this.context = context;
            gates = context.getStateStore(store.name());
        }

        @Override
        public void process(FixedKeyRecord<byte[], byte[]> record) {
            if (skipsDebezium && KafkaRecords.isFromDebezium(record.headers())) {
                return;
            }
            ConsumerRecord<byte[], byte[]> source = source(record);
            String key = KafkaRecords.key(KafkaRecords.entity(record.headers()));
            Gate arriving = new Gate(KafkaRecords.gateVersion(record.headers()), source.offset(), source.topic());
            byte[] bytes = gates.get(key);
            Gate stored = bytes == null ? null : Gate.parse(bytes);
            if (stored == null || arriving.version() > stored.version()) {
                // Forward first: if a downstream processor throws, the gate must not hide the event's retry.
                context.forward(record.withValue(output.apply(source)));
                gates.put(key, arriving.bytes());
            } else if (stored.isReplayedBy(arriving)) {
                // Without transactions, a crash can keep the gate's changelog record and lose the forwarded record.
                // Dropping this record as a duplicate would lose the event.
                context.forward(record.withValue(output.apply(source)));
            }
        }

        private ConsumerRecord<byte[], byte[]> source(FixedKeyRecord<byte[], byte[]> record) {
            Optional<RecordMetadata> metadata = context.recordMetadata();
            return new ConsumerRecord<>(
                    metadata.map(RecordMetadata::topic).orElse(""),
                    metadata.map(RecordMetadata::partition).orElse(-1),
                    metadata.map(RecordMetadata::offset).orElse(-1L),
                    record.timestamp(),
                    TimestampType.CREATE_TIME,
                    ConsumerRecord.NULL_SIZE,
                    ConsumerRecord.NULL_SIZE,
                    record.key(),
                    record.value(),
                    record.headers(),
                    Optional.empty());
        }
    }
}
