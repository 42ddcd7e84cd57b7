// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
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
 * Event#gateVersion()}. {@link KafkaRecords} restores the events.
 *
 * <p>A record that is too large parks its entity. An unreachable broker, a missing topic and refused credentials are
 * outages, which park nothing. If the topic's name has placeholders, however, a topic that is missing or refused parks
 * its entities, so that the other topics continue.
 *
 * <p>Thread-safe. Close the sink after the engine.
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
         */
        EXPANDED_JSON
    }

    /** How long a topic must be missing or refused before its entities are parked. Brokers may be creating it. */
    private static final Duration TOPIC_GRACE = Duration.ofSeconds(3);

    private final Map<String, Object> settings;
    private final RecordLayout layout;
    private final Duration timeout;
    private final LongSupplier nanoTime;
    private final Function<Map<String, Object>, Producer<byte[], byte[]>> producers;
    private final TopicProbe probe;
    private final CompactionMonitor compaction;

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
        this.probe = new TopicProbe(() -> consumers.apply(probeSettings), TOPIC_GRACE);
        this.compaction = new CompactionMonitor(settings);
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
        return apply(List.of(event)).get(0);
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws InterruptedException {
        try {
            return producer().publish(batch);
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
     * Returns the faults that do not stop delivery: one problem of the kind {@code kafka_partitions_added} for each
     * compacted topic whose keys have moved to other partitions. The sink checks a topic in the background, every
     * ten minutes and when the number of partitions changes. With placeholders, it starts at the topic's first write.
     *
     * @return the problems, with the topic as their subject
     */
    @Override
    public List<Status.Problem> storeProblems() {
        if (!layout.hasPlaceholders()) {
            compaction.watch(layout.topic());
        }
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
        private @Nullable String typeHeader;

        private Builder(Map<String, ?> settings, String topic) {
            this.settings = new HashMap<>(Objects.requireNonNull(settings, "producerSettings"));
            this.topic = Objects.requireNonNull(topic, "topic");
            if (!RecordLayout.isValidTopic(RecordLayout.topicOf(topic, new EntityRef("t", "t", "1")))) {
                throw new IllegalArgumentException("invalid topic '" + topic + "': " + RecordLayout.TOPIC_RULE
                        + ", and the placeholders are {type} and {tenant}");
            }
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
         * @param enabled by default true; in the Debezium layout, true only for {@link Encoding#PLAIN} values
         * @return this builder
         */
        public Builder nullTombstones(boolean enabled) {
            nullValues = enabled;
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
         * @throws IllegalArgumentException if a producer setting is invalid, or could lose or reorder records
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
            return new RecordLayout(topic, source, debeziumKey, valueEncoding, nulls, typeHeader);
        }
    }
}
