// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.internal.call.Acknowledgements;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes events to a Kafka topic as CloudEvents in binary mode.
 *
 * <pre>{@code
 * KafkaSink sink = KafkaSink.builder(Map.of("bootstrap.servers", servers), "orders").build();
 * builder.child("orders-to-kafka", c -> c.of("orders").selfGated(sink));
 * }</pre>
 *
 * <p>The sink owns an idempotent producer, and acknowledges an event once all in-sync replicas have its record. An
 * entity's records go to one partition in version order. A failure can repeat records, so consumers compare {@link
 * Event#gateVersion()}. {@link KafkaRecords} restores the events. The sink and its functions see each event
 * {@linkplain Event#withoutLocalHeaders() without its local headers}.
 *
 * <p>Compaction removes a key only after a null value. If a {@linkplain Event#deleted() tombstone}'s record has a value and
 * its topic is compacted, a record with a null value therefore follows it. The sink reads the topic's {@code
 * cleanup.policy} first, which needs the permission {@code DescribeConfigs}. Without it, the null record follows in
 * every topic, unless {@link Builder#nullTombstones} is off.
 *
 * <p>A record that is too large parks its entity. An unreachable broker, a missing topic and refused credentials are
 * outages, which park nothing. With placeholders or {@link Builder#topics}, however, a topic that is missing or refused parks
 * its entities, so that the other topics continue.
 *
 * <p>Thread-safe. Close the sink after the engine.
 *
 * <p>A topic that is deleted while in use can delay its stream partition by the {@link Builder#timeout}, and a missing one
 * delays it once for 3 seconds. Keep {@code batch.size} below the topic's {@code max.message.bytes}. Otherwise the client
 * may retry until the timeout.
 */
public final class KafkaSink implements Projection, AutoCloseable {

    /** How the Debezium layout writes a key or a value. */
    public enum Encoding {
        /**
         * The text itself, and a null value for a null payload. Kafka Connect writes this with {@code StringConverter}.
         */
        PLAIN,
        /**
         * The text as a quoted JSON string. Kafka Connect writes this with {@code JsonConverter} and {@code
         * schemas.enable=false}.
         */
        JSON_STRING,
        /**
         * For values only: the JSON without members that are null or an empty array. Kafka Connect writes this with {@code JsonConverter},
         * {@code schemas.enable=false} and {@code table.expand.json.payload=true}. {@link KafkaRecords} cannot restore
         * the omitted members.
         *
         * <p>Like Debezium, it gives all objects in an array the same members. Unlike Debezium, it does not round decimals,
         * and writes any payload as JSON, including an array.
         */
        EXPANDED_JSON
    }

    private final Map<String, Object> settings;
    private final RecordLayout layout;
    private final Duration timeout;
    private final LongSupplier nanoTime;
    private final Function<Map<String, Object>, Producer<byte[], byte[]>> producers;
    private final TopicProbe probe;
    private final CompactionMonitor compaction;
    private final @Nullable Function<? super EntityRef, ?> keyFunction;

    private @Nullable OrderedProducer producer;
    private boolean closed;

    private KafkaSink(
            Builder builder,
            Function<Map<String, Object>, Producer<byte[], byte[]>> producers,
            Function<Map<String, Object>, Consumer<byte[], byte[]>> consumers) {
        this.layout = builder.layout();
        this.settings =
                ProducerSettings.complete(builder.settings, OrderedProducer.maxBlock(builder.timeout), layout.sample());
        this.timeout = builder.timeout;
        this.nanoTime = builder.nanoTime;
        this.producers = producers;
        Map<String, Object> probeSettings = ConnectionSettings.consumer(settings, true);
        this.probe = new TopicProbe(() -> consumers.apply(probeSettings));
        this.compaction = new CompactionMonitor(settings, layout);
        this.keyFunction = builder.keyFunction;
    }

    /**
     * Starts to configure a sink.
     *
     * @param producerSettings the settings of a {@code KafkaProducer}, with at least {@code bootstrap.servers}. The sink
     *     replaces the serializers and {@code max.block.ms}, and {@code linger.ms} defaults to 0
     * @param topic the topic, in which {@code {type}} and {@code {tenant}} stand for those of the event's entity
     * @return a builder
     * @throws IllegalArgumentException if Kafka does not allow the topic's name
     */
    public static Builder builder(Map<String, ?> producerSettings, String topic) {
        return new Builder(producerSettings, topic);
    }

    @Override
    public Outcome apply(Event event) throws InterruptedException {
        return apply(List.of(event)).getFirst();
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws InterruptedException {
        try {
            return Acknowledgements.sendUnacknowledged(this, batch, producer()::publish);
        } catch (OutageException outage) {
            return List.of(Outcome.failed(outage));
        }
    }

    /**
     * Leaves the topic as it is, because other producers and consumers may depend on its records. A rebuild appends the
     * history again.
     */
    @Override
    public void reset() {}

    /**
     * Returns a hash of the topics and of the key of the entity {@code sample/1}. If either changes, new records and
     * tombstones no longer follow an entity's earlier records, and the child needs a rebuild. Does not contact Kafka.
     *
     * @return the id
     */
    @Override
    public Optional<String> storeId() {
        String addresses = new TreeSet<>(layout.topics()) + sampleKey();
        return Optional.of(UUID.nameUUIDFromBytes(addresses.getBytes(UTF_8)).toString());
    }

    /** Does not call the serializer, which may need a schema registry. Other types may print differently in each process. */
    private String sampleKey() {
        if (keyFunction == null) {
            return new String(layout.sample().key(), UTF_8);
        }
        try {
            Object key = keyFunction.apply(RecordLayout.SAMPLE);
            return key instanceof String || key instanceof Number || key instanceof UUID ? key.toString() : "";
        } catch (RuntimeException unsuitableSample) {
            return ""; // The function may accept only the application's own entities.
        }
    }

    /**
     * Returns the faults that do not stop delivery: one problem of the kind {@code kafka_partitions_added} for each
     * compacted topic whose keys have moved to other partitions. The sink checks a topic in the background, every
     * ten minutes and when the number of partitions changes. With placeholders, it starts at the topic's first write.
     * A compacted topic in which a {@linkplain Builder#key(Function) custom key} is shared has the problem {@code
     * kafka_key_shared}, and one that holds records under an earlier key has {@code kafka_key_changed}.
     *
     * @return the problems, with the topic as their subject
     */
    @Override
    public List<Status.Problem> storeProblems() {
        layout.topics().stream().filter(RecordLayout::isValidTopic).forEach(compaction::watch);
        compaction.watchWrittenTopics();
        return compaction.problems();
    }

    /** Closes the producer. Calls that are still running fail, and the engine delivers their events again. */
    @Override
    public synchronized void close() {
        closed = true;
        if (producer != null) {
            producer.abort(new IllegalStateException("the sink is closed"));
        }
        compaction.close();
        probe.close();
    }

    /** Connects on first use, so that an application can start while the brokers' names do not resolve. */
    private synchronized OrderedProducer producer() {
        if (closed) {
            throw new OutageException("the Kafka sink for " + layout.topic() + " is closed: close Fanout first", null);
        }
        if (producer == null || producer.isAborted()) {
            try {
                producer = new OrderedProducer(producers.apply(settings), layout, timeout, nanoTime, probe, compaction);
            } catch (KafkaException failure) {
                Throwable reason = Objects.requireNonNullElse(failure.getCause(), failure);
                throw new OutageException(
                        "cannot create a Kafka producer (" + reason.getMessage() + "): check the producer settings",
                        failure);
            }
        }
        return producer;
    }

    /** Configures a {@link KafkaSink}. Not thread-safe. */
    public static final class Builder {

        private final Map<String, Object> settings;
        private final String topic;
        private String source = "/fanout";
        private LongSupplier nanoTime = System::nanoTime;
        private Duration timeout = Duration.ofSeconds(30);
        private @Nullable Encoding debeziumKey;
        private Encoding valueEncoding = Encoding.PLAIN;
        private @Nullable Boolean nullValues;
        private boolean tombstonePayloads = true;
        private @Nullable String typeHeader;
        private @Nullable TopicChoice topicChoice;
        private @Nullable BiFunction<String, EntityRef, byte[]> customKey;
        private @Nullable Function<? super EntityRef, ?> keyFunction;
        private @Nullable ValueFormat<?> valueFormat;

        private Builder(Map<String, ?> settings, String topic) {
            this.settings = new HashMap<>(Objects.requireNonNull(settings, "producerSettings"));
            this.topic = checkTopic(topic);
        }

        private static String checkTopic(String topic) {
            Objects.requireNonNull(topic, "topic");
            if (!RecordLayout.isValidTopic(RecordLayout.topicOf(topic, new EntityRef("t", "t", "1")))) {
                throw new IllegalArgumentException("invalid topic '" + topic + "': " + RecordLayout.TOPIC_RULE
                        + ", and the placeholders are {type} and {tenant}");
            }
            return topic;
        }

        /**
         * Chooses a topic for each event. A tombstone goes to every topic, because each may hold records of its entity.
         * Only the chosen topic gets a tombstone's payload. Kafka keeps no order across topics.
         *
         * @param function a thread-safe function that returns the builder's topic or one of the others, with its
         *     placeholders unexpanded. Any other result parks the entity. It is not called for a tombstone without a
         *     payload
         * @param others the other topics. Keep a topic in this list for as long as it holds records
         * @return this builder
         * @throws IllegalArgumentException if there is no other topic, or Kafka does not allow a name
         */
        public Builder topics(Function<? super Event, String> function, String... others) {
            if (others.length == 0) {
                throw new IllegalArgumentException(
                        "topics(..) got no topic: list those that the function can return, so that deletes and erasures reach them");
            }
            topicChoice = new TopicChoice(
                    Stream.concat(Stream.of(topic), Stream.of(others).map(Builder::checkTopic))
                            .toList(),
                    Objects.requireNonNull(function, "function"));
            return this;
        }

        /**
         * Sets the records' key, as UTF-8 text. It depends on the entity alone, so that a tombstone has the key of the
         * records that it deletes. Entities may share a key only in a topic that is not compacted.
         *
         * @param function a thread-safe function that always returns the same key for an entity, and never null
         * @return this builder
         */
        public Builder key(Function<? super EntityRef, String> function) {
            return key(function, new StringSerializer());
        }

        /**
         * Sets the records' key and its serializer. See {@link #key(Function)}.
         *
         * @param <K> the type of the key
         * @param function a thread-safe function that always returns the same key for an entity, and never null
         * @param serializer a configured, thread-safe serializer, which the sink does not close
         * @return this builder
         */
        public <K> Builder key(Function<? super EntityRef, ? extends K> function, Serializer<K> serializer) {
            Objects.requireNonNull(function, "function");
            Objects.requireNonNull(serializer, "serializer");
            keyFunction = function;
            customKey = (name, entity) -> {
                K key = function.apply(entity);
                byte[] bytes = key == null ? null : serializer.serialize(name, key);
                if (bytes == null) {
                    throw new FanoutException("the key of " + entity
                            + " is null, so its records would have no order: correct the key function");
                }
                return bytes;
            };
            return this;
        }

        /**
         * Writes values with the application's serializer, such as one for Avro or Protobuf. A tombstone without a payload
         * has a null value. If the function or the serializer throws, the event {@linkplain Outcome#failed fails}. {@link
         * KafkaRecords#decode} refuses these records.
         *
         * @param <V> the type of the value
         * @param function a thread-safe function from an event to its value, or to null for a null value. It is not called
         *     for a tombstone without a payload
         * @param serializer a configured, thread-safe serializer, which may add headers. The sink does not close it
         * @param contentType the header {@code content-type}, such as {@code application/avro}
         * @return this builder
         * @throws IllegalArgumentException if the content type is blank
         */
        public <V> Builder value(
                Function<? super Event, ? extends @Nullable V> function, Serializer<V> serializer, String contentType) {
            if (contentType.isBlank()) {
                throw new IllegalArgumentException("the content type is blank: use one such as application/avro");
            }
            valueFormat = new ValueFormat<>(
                    Objects.requireNonNull(function, "function"),
                    Objects.requireNonNull(serializer, "serializer"),
                    contentType);
            return this;
        }

        /**
         * Sets the header {@code ce_source}. If several databases feed one topic, give each its own source.
         *
         * @param uri a URI reference, such as {@code /shop/shard-2}; the default is {@code /fanout}
         * @return this builder
         * @throws IllegalArgumentException if the text is empty or not a URI reference
         */
        public Builder source(String uri) {
            if (uri.isEmpty()) {
                throw new IllegalArgumentException("the source is empty: use a URI reference such as /shop");
            }
            source = URI.create(uri).toASCIIString();
            return this;
        }

        /**
         * Sets how long a batch may take before the sink reports an outage. Keep it below the engine's {@code
         * handlerTimeout}.
         *
         * @param limit from 100 milliseconds to 1 hour; the default is 30 seconds
         * @return this builder
         * @throws IllegalArgumentException if the limit is out of range
         */
        public Builder timeout(Duration limit) {
            if (limit.compareTo(Duration.ofMillis(100)) < 0 || limit.compareTo(Duration.ofHours(1)) > 0) {
                throw new IllegalArgumentException("timeout " + limit + ": use 100 milliseconds to 1 hour");
            }
            timeout = limit;
            return this;
        }

        /**
         * Writes records as Debezium's outbox event router does: the key is the entity's id alone, and the header
         * {@code id} holds the event's id. The other headers stay. The router's default topic is {@code
         * outbox.event.{type}}.
         *
         * <p>Entities with equal ids share a key. Do not compact a topic in which tenants or entity types share ids.
         *
         * @param key the encoding of the connector's {@code key.converter}
         * @param value the encoding of the connector's {@code value.converter}
         * @return this builder
         * @throws IllegalArgumentException if the key's encoding is {@link Encoding#EXPANDED_JSON}
         */
        public Builder debezium(Encoding key, Encoding value) {
            if (key == Encoding.EXPANDED_JSON) {
                throw new IllegalArgumentException(
                        "EXPANDED_JSON applies to values only: use JSON_STRING for a key that JsonConverter writes");
            }
            debeziumKey = Objects.requireNonNull(key, "key");
            valueEncoding = Objects.requireNonNull(value, "value");
            return this;
        }

        /**
         * Sets whether a tombstone without a payload has a null value, with which compaction removes its key. Otherwise
         * the value is the JSON text {@code null}. In the Debezium layout, this applies to every event without a payload,
         * as {@code route.tombstone.on.empty.payload} does.
         *
         * <p>Passing false also omits the null record that follows a tombstone in a compacted topic, which then keeps the key.
         *
         * @param enabled by default true; in the Debezium layout, true only for {@link Encoding#PLAIN} values. Every
         *     default has the null record in a topic that is known to be compacted. Only true has it if the sink may not read
         *     the topic's policy
         * @return this builder
         */
        public Builder nullTombstones(boolean enabled) {
            nullValues = enabled;
            return this;
        }

        /**
         * Sets whether the record of a {@linkplain Event#deleted() tombstone} has the event's payload. In a compacted topic, a
         * null record follows such a record. With false, the sink treats every tombstone as one without a payload: its value is null, its headers
         * stay, and the functions of {@link #topics} and {@link #value} are not called for it. The stored event and {@link
         * KafkaSink#storeId()} do not change.
         *
         * @param enabled true by default; false needs {@link #nullTombstones} to be on
         * @return this builder
         * @since 0.12.0
         */
        public Builder tombstonePayloads(boolean enabled) {
            tombstonePayloads = enabled;
            return this;
        }

        /**
         * Writes the event type to another header besides {@code ce_type}, for consumers that expect it there.
         *
         * @param name the header, such as {@code eventType}
         * @return this builder
         * @throws IllegalArgumentException if the name is empty, or the sink uses it
         */
        public Builder typeHeader(String name) {
            if (name.isEmpty() || HeaderNames.isReserved(name)) {
                throw new IllegalArgumentException(
                        "the header '" + name + "' is empty or reserved: use a name such as eventType");
            }
            typeHeader = name;
            return this;
        }

        /**
         * Creates the sink. It connects on first use.
         *
         * @return the sink
         * @throws IllegalArgumentException if a producer setting is invalid, or could lose or reorder records, or if
         *     options contradict each other
         */
        public KafkaSink build() {
            return build(KafkaProducer::new);
        }

        /** Replaces the clock that limits the time of a call, for tests. */
        Builder nanoTime(LongSupplier clock) {
            this.nanoTime = clock;
            return this;
        }

        KafkaSink build(Function<Map<String, Object>, Producer<byte[], byte[]>> producers) {
            return build(producers, KafkaConsumer::new);
        }

        KafkaSink build(
                Function<Map<String, Object>, Producer<byte[], byte[]>> producers,
                Function<Map<String, Object>, Consumer<byte[], byte[]>> consumers) {
            return new KafkaSink(this, producers, consumers);
        }

        RecordLayout layout() {
            boolean nulls = nullValues == null ? valueEncoding == Encoding.PLAIN : nullValues;
            if (valueFormat != null && (!nulls || valueEncoding != Encoding.PLAIN)) {
                throw new IllegalArgumentException(
                        "value(..) writes no JSON: remove nullTombstones(false), and pass Encoding.PLAIN as the value's encoding to debezium(..)");
            }
            if (!tombstonePayloads && !nulls) {
                throw new IllegalArgumentException(
                        "tombstonePayloads(false) needs null values, or compaction would keep the keys: set nullTombstones(true)");
            }
            return new RecordLayout(
                    topic,
                    source,
                    debeziumKey,
                    valueEncoding,
                    nulls,
                    nullValues == null || nullValues,
                    tombstonePayloads,
                    typeHeader,
                    topicChoice,
                    customKey,
                    valueFormat);
        }
    }
}
