// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Codec;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the records that {@link KafkaSink} publishes to a self-gated {@link Projection}, as one member of a Kafka
 * consumer group. It needs no connection to PostgreSQL. Start it in several processes to share the partitions.
 *
 * <p>Delivery is at least once: the runner commits an offset only after the projection has acknowledged the event.
 * Repeated and older versions can arrive, so the store must compare {@link Event#gateVersion()}. One thread per assigned
 * partition calls the projection, which must therefore be thread-safe.
 *
 * <p>In a compacted topic, a record with a null value follows a deletion. The runner skips it if it has read the deletion.
 * Otherwise, as after compaction, the projection receives the deletion with a null payload.
 *
 * <p>An event that is not acknowledged blocks its partition and is retried with backoff, unless a {@linkplain
 * Builder#deadLetterTopic dead-letter topic} accepts it. Other partitions continue, and the runner stays in the group.
 * {@link #problems()} and the log name the topic, partition and offset.
 *
 * <p>Thread-safe.
 *
 * <p>The runner polls on a thread of its own. A projection that overrides the batch method starts with 16 events, and
 * its batches double while a call takes less than a quarter of the handler timeout. No call starts unless a commit
 * has succeeded within two thirds of {@code session.timeout.ms}, or of a shorter {@code max.poll.interval.ms}.
 *
 * <p>With {@code group.protocol=consumer}, the runner assumes the broker's default session of 45 seconds. A rebalance ends
 * the running calls as {@link #close()} does, so nothing repeats. The runner commits past transaction markers and aborted
 * records, but those that are written and deleted while it is down look like a loss.
 */
public final class KafkaProjectionRunner implements AutoCloseable {

    private final String group;
    private final Map<String, Object> config;
    private final boolean skipsDebezium;
    private final Duration brokerTimeout;
    private final List<String> topics;
    private final Callable<Projection> projection;
    private final Function<ConsumerRecord<byte[], byte[]>, Event> decoder;
    private final Settings settings;
    private final @Nullable String deadLetterTopic;

    private volatile @Nullable PollLoop loop;
    private volatile boolean closed;

    private KafkaProjectionRunner(Builder builder, Projection declared) {
        group = builder.group;
        config = builder.config;
        skipsDebezium = builder.skipsDebezium;
        brokerTimeout = builder.brokerTimeout;
        topics = builder.topics;
        projection = builder.generation == 0 ? () -> declared : new OpenedGeneration(declared, builder.generation);
        Codec codec = builder.codec == null ? Codec.defaultCodec() : builder.codec;
        decoder = record -> KafkaRecords.decode(record, codec);
        settings = builder.settings;
        deadLetterTopic = builder.deadLetterTopic;
    }

    /**
     * Creates a builder. The runner creates and closes its own Kafka clients.
     *
     * @param config Kafka consumer properties, at least {@code bootstrap.servers}. The runner replaces the group id and
     *     the deserializers, reads only committed records, and never creates a topic.
     *     The dead-letter producer uses the connection and producer properties in this map
     * @param group the consumer group; use one for each derived store
     * @return the builder
     * @throws IllegalArgumentException if a property could lose events: {@code enable.auto.commit=true}, or an {@code
     *     auto.offset.reset} other than {@code earliest} or {@code none}
     */
    public static Builder builder(Map<String, ?> config, String group) {
        return new Builder(consumerConfig(config, notBlank(group, "group")), group);
    }

    /**
     * Joins the group in the background, and keeps trying while the broker is down. A second call has no effect.
     *
     * @throws org.apache.kafka.common.KafkaException if the Kafka client rejects the properties
     * @throws IllegalStateException if the runner is closed
     */
    public synchronized void start() {
        if (closed) {
            throw new IllegalStateException("The runner of group " + group + " is closed: build a new one");
        }
        if (loop != null) {
            return;
        }
        DeadLetters deadLetters = deadLetterTopic == null ? null : DeadLetters.open(config, group, deadLetterTopic);
        try {
            // The loop resets offsets itself, because the client would skip deleted records without an error.
            Map<String, Object> withoutReset = new HashMap<>(config);
            boolean resets = "earliest".equals(withoutReset.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none"));
            PollLoop created = new PollLoop(
                    () -> new KafkaConsumer<>(withoutReset),
                    new PollLoop.Source(
                            topics,
                            resets,
                            brokerTimeout.multipliedBy(3),
                            millis(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG),
                            millis(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG)),
                    new BrokerMonitor(config, group, topics, brokerTimeout),
                    new PartitionWorker.Context(group, projection, decoder, settings, deadLetters, skipsDebezium));
            created.start();
            loop = created;
        } catch (RuntimeException e) {
            if (deadLetters != null) {
                deadLetters.close();
            }
            throw e;
        }
    }

    private Duration millis(String property) {
        Object value = config.getOrDefault(
                property, ConsumerConfig.configDef().defaultValues().get(property));
        return Duration.ofMillis((Integer) ConfigDef.parseType(property, value, ConfigDef.Type.INT));
    }

    /**
     * Describes what keeps this process from making progress, for a health check: a blocked partition, a missing or
     * refused topic, an unreachable broker, a group that cannot be joined, an open transaction, or a failing consumer.
     * The runner checks the brokers every 5 seconds, and waits 10 seconds for their answer. Records that Kafka deleted
     * before the group read them stay in the list until the runner is closed. So does a start without a committed offset
     * on a partition whose first records are deleted: the group is new, or Kafka has expired its offsets.
     *
     * @return one line for each problem, or one if the runner is not running; otherwise empty
     */
    public List<String> problems() {
        PollLoop running = loop;
        return running == null || closed
                ? List.of("The runner of group " + group + " is not running")
                : running.problems();
    }

    /**
     * Starts no further call, waits for the running ones, commits the acknowledged offsets and leaves the group. A call
     * is interrupted when it exceeds {@link Settings#handlerTimeout()}, or after three quarters of {@code
     * max.poll.interval.ms}. Closing again has no effect.
     */
    @Override
    public void close() {
        PollLoop running;
        synchronized (this) {
            closed = true;
            running = loop;
        }
        if (running != null) {
            running.stop();
        }
    }

    static Map<String, Object> consumerConfig(Map<String, ?> given, String group) {
        Map<String, Object> config = new HashMap<>(given);
        config.values().removeIf(Objects::isNull);
        requireOneOf(config, ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "commits offsets before the effect", "false");
        requireOneOf(
                config,
                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                "skips the events that precede the group's first commit",
                "earliest",
                "none");
        config.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        config.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        config.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        // Not refused: Spring Boot's map has read_uncommitted even if the application has set nothing.
        config.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        // A mistyped topic would be created, and then look like an idle one.
        config.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        // A resumed partition waits for the running fetch of the idle partitions on the same broker.
        config.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 100);
        return config;
    }

    /** The first allowed value is the default. */
    private static void requireOneOf(Map<String, Object> config, String key, String harm, String... allowed) {
        Object value = config.computeIfAbsent(key, absent -> allowed[0]);
        String normalized = value.toString().strip().toLowerCase(Locale.ROOT);
        config.put(key, normalized);
        if (!List.of(allowed).contains(normalized)) {
            throw new IllegalArgumentException(
                    key + "=" + value + " can lose events, because it " + harm + ": remove it, or use " + allowed[0]);
        }
    }

    private static String notBlank(String value, String what) {
        if (Objects.requireNonNull(value, what).isBlank()) {
            throw new IllegalArgumentException("The " + what + " must not be blank");
        }
        return value;
    }

    /** Opens a generation on first use, so that the runner can start while the store is down. */
    private static final class OpenedGeneration implements Callable<Projection> {

        private final Generations<?> generations;
        private final int number;
        private @Nullable Projection opened;

        OpenedGeneration(Projection declared, int number) {
            if (!(declared instanceof Generations<?> supported)) {
                throw new IllegalStateException("generation(" + number + ") needs a projection that implements"
                        + " Generations, which " + declared.getClass().getName() + " does not");
            }
            this.generations = supported;
            this.number = number;
        }

        @Override
        public synchronized Projection call() {
            if (opened == null) {
                try {
                    opened = (Projection) Objects.requireNonNull(generations.open(number), "open returned null");
                } catch (Exception e) {
                    throw new OutageException("Cannot open generation " + number + ": " + e, e);
                }
            }
            return opened;
        }
    }

    /** Configures a runner. {@link #topics} and {@link #selfGated} are required. Not thread-safe. */
    public static final class Builder {

        private final Map<String, Object> config;
        private final String group;
        private List<String> topics = List.of();
        private @Nullable Projection projection;
        private int generation;
        private @Nullable Codec codec;
        private Settings settings = Settings.defaults();
        private @Nullable String deadLetterTopic;
        private boolean skipsDebezium;
        private Duration brokerTimeout = Duration.ofSeconds(10);

        private Builder(Map<String, Object> config, String group) {
            this.config = config;
            this.group = group;
        }

        /**
         * Sets the topics to read.
         *
         * @param names the topics
         * @return this builder
         */
        public Builder topics(String... names) {
            topics =
                    List.of(names).stream().map(name -> notBlank(name, "topic")).toList();
            return this;
        }

        /**
         * Sets the projection.
         *
         * @param selfGated a thread-safe projection whose store rejects a write with a lower {@link
         *     Event#gateVersion()}. The runner does not close it
         * @return this builder
         */
        public Builder selfGated(Projection selfGated) {
            projection = Objects.requireNonNull(selfGated, "selfGated");
            return this;
        }

        /**
         * Selects the generation of a projection that implements {@link Generations}. The runner calls {@link
         * Generations#open}, but never {@code activate} or {@code drop}. Give each generation its own consumer group.
         *
         * <p>For a blue/green rebuild, start runners with a new group and the next number. If the topic no longer holds the
         * history, rebuild the Kafka sink to publish it again; the new runners then report a possible loss until you
         * restart them. When the new group has no lag, call {@code activate}. Close the old runners, then call {@code drop}
         * for their generation.
         *
         * @param number the generation; the default is 0, the projection itself
         * @return this builder
         */
        public Builder generation(int number) {
            if (number < 0) {
                throw new IllegalArgumentException("generation " + number + ": use 0 or more");
            }
            generation = number;
            return this;
        }

        /**
         * Copies records that cannot be applied to a topic, so that their partition continues. The runner commits the
         * offset after the broker has acknowledged the copy. The entity's later events are still applied.
         *
         * <p>A record is copied at once if it cannot be decoded or the outcome is {@link Outcome#park}. An event that
         * has failed {@link Settings#attempts()} times is copied only if it fails again right after the projection has
         * applied a later event of another entity in the partition. An {@link OutageException}, {@link
         * Outcome#retry} and {@link Outcome#unknown} never cause a copy, nor does a {@linkplain
         * dev.fanout.FailureKind#LIKELY_OUTAGE transient failure}.
         *
         * <p>The runner looks for such a later event only in its buffer, about two batches. A copy gets Spring for Apache
         * Kafka's {@code kafka_dlt-original-*} and {@code kafka_dlt-exception-*} headers. Those and the log omit the values
         * in SQL errors and in Jackson's messages.
         *
         * <p>A copy keeps the key, value and headers. To retry dead letters, fix the cause and run the projection on
         * this topic, in another group.
         *
         * @param name an existing topic; by default there is none, and such a record blocks its partition
         * @return this builder
         */
        public Builder deadLetterTopic(String name) {
            deadLetterTopic = notBlank(name, "dead-letter topic");
            return this;
        }

        /**
         * Skips the records that Debezium's outbox router wrote before a cut-over. They have the header {@code id} and
         * no version, so the runner cannot apply them. Use this only if the store already holds their effects. The
         * runner logs the first skipped record of each partition. Other foreign records still block their partition.
         *
         * @return this builder
         */
        public Builder skipDebeziumRecords() {
            skipsDebezium = true;
            return this;
        }

        /** Shortens the checks behind {@link #problems()}, for tests. */
        Builder brokerTimeout(Duration value) {
            brokerTimeout = value;
            return this;
        }

        /**
         * Sets the codec that decodes payloads.
         *
         * @param value the codec; the default is {@link Codec#defaultCodec()}
         * @return this builder
         */
        public Builder codec(Codec value) {
            codec = Objects.requireNonNull(value, "codec");
            return this;
        }

        /**
         * Sets retries and batch sizes. The runner reads only {@code retryBackoff}, {@code retryBackoffCap}, {@code
         * attempts}, {@code handlerTimeout}, {@code slabRecords}
         * and {@code slabBytes}.
         *
         * @param value the settings; the default is {@link Settings#defaults()}
         * @return this builder
         */
        public Builder settings(Settings value) {
            settings = Objects.requireNonNull(value, "settings");
            return this;
        }

        /**
         * Builds the runner without connecting to Kafka.
         *
         * @return the runner, not yet started
         * @throws IllegalStateException if the topics or the projection are missing, or the options conflict
         */
        public KafkaProjectionRunner build() {
            if (topics.isEmpty() || projection == null) {
                throw new IllegalStateException("The runner of group " + group + " needs topics(..) and selfGated(..)");
            }
            if (deadLetterTopic != null && topics.contains(deadLetterTopic)) {
                throw new IllegalStateException("The runner would read its own dead letters from " + deadLetterTopic
                        + " in a loop: use another dead-letter topic");
            }
            return new KafkaProjectionRunner(this, projection);
        }
    }
}
