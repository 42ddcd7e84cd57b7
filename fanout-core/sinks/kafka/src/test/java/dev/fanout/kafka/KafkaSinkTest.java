// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.testkit.Events;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers the settings, and the failures that a real broker cannot be made to produce on demand. */
class KafkaSinkTest {

    private static final Map<String, Object> SETTINGS = Map.of("bootstrap.servers", "127.0.0.1:9092");
    private static final Event FIRST = Events.of(EntityRef.of("order", "1"), 1, "order.changed", "a");
    private static final Event SECOND = Events.of(EntityRef.of("order", "1"), 2, "order.changed", "b");

    private final List<MockProducer<byte[], byte[]>> producers = new CopyOnWriteArrayList<>();
    private MockConsumer<byte[], byte[]> metadata = new MockConsumer<>("earliest");

    @ParameterizedTest
    @CsvSource({
        "acks,1",
        "acks,0",
        "enable.idempotence,false",
        "retries,0",
        "max.in.flight.requests.per.connection,6",
        "transactional.id,a",
        "partitioner.ignore.keys,true",
        "partitioner.class,org.apache.kafka.clients.producer.RoundRobinPartitioner",
        "bootstrap.servers,''"
    })
    void a_setting_that_could_lose_or_reorder_records_is_refused(String name, String value) {
        Map<String, Object> settings = new HashMap<>(SETTINGS);
        settings.put(name, value);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> KafkaSink.builder(settings, "orders").build())
                .withMessageContaining(name);
    }

    @ParameterizedTest
    @ValueSource(classes = {UniformStickyPartitioner.class, CountingPartitioner.class, ValuePartitioner.class})
    void a_partitioner_that_ignores_the_key_is_refused_as_a_class_and_as_a_name(Class<?> partitioner) {
        for (Object spelling : List.of(partitioner, partitioner.getName(), " " + partitioner.getName())) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> withPartitioner(spelling).build())
                    .withMessageContaining("must stay in one partition");
        }
    }

    @Test
    void a_partitioner_that_uses_the_key_is_accepted() throws Exception {
        try (KafkaSink sink = mocked(withPartitioner(KeyPartitioner.class), true)) {
            assertThat(sink.apply(FIRST)).isEqualTo(Outcome.applied());
        }
    }

    @Test
    void a_topic_that_appears_within_the_grace_period_parks_nothing() throws Exception {
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "events.{type}"), true)) {
            assertThat(sink.apply(FIRST)).isInstanceOf(Outcome.Retry.class);

            createTopic("events.order");
            assertThat(sink.apply(FIRST)).isEqualTo(Outcome.applied());
        }
    }

    @Test
    void an_unreachable_broker_parks_nothing_although_the_topic_has_placeholders() throws Exception {
        metadata = new MockConsumer<>("earliest") {
            @Override
            public synchronized List<PartitionInfo> partitionsFor(String topic) {
                throw new TimeoutException("no metadata");
            }
        };
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "events.{type}"), true)) {
            assertThat(outage(sink.apply(FIRST))).contains("no metadata", "brokers are reachable");
        }
    }

    @Test
    void a_deletion_waits_while_no_broker_answers_for_the_policy_of_its_topic() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                KafkaSink sink = mocked(
                        KafkaSink.builder(Map.of("bootstrap.servers", "127.0.0.1:" + silent.getLocalPort()), "orders")
                                .timeout(Duration.ofMillis(100)),
                        true)) {
            assertThat(outage(sink.apply(TestRecords.deletion(FIRST.entity(), 1))))
                    .contains("brokers are reachable");
            assertThat(producers.get(0).history()).isEmpty();
        }
    }

    @Test
    void the_sink_uses_idempotence_and_its_own_serializers() {
        Map<String, Object> given = new HashMap<>(SETTINGS);
        given.put("value.serializer", StringSerializer.class);

        assertThat(ProducerSettings.complete(given, Duration.ofSeconds(1), TestRecords.record("orders", 0, FIRST)))
                .containsEntry("acks", "all")
                .containsEntry("enable.idempotence", true)
                .containsEntry("value.serializer", ByteArraySerializer.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "..", "a b", "é", "orders.{id}"})
    void an_invalid_topic_is_refused(String topic) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> KafkaSink.builder(SETTINGS, topic))
                .withMessageContaining("invalid topic");
    }

    @Test
    void the_builder_checks_its_arguments() {
        KafkaSink.Builder builder = KafkaSink.builder(SETTINGS, "orders");

        assertThatIllegalArgumentException().isThrownBy(() -> builder.source(""));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.debezium(KafkaSink.Encoding.EXPANDED_JSON, KafkaSink.Encoding.PLAIN));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.source("a b"));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.timeout(Duration.ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.typeHeader("ce_id"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "{type}", "é"})
    void an_entity_without_a_valid_topic_name_is_parked(String tenant) throws Exception {
        createTopic("events.default");
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "events.{tenant}"), true)) {
            Event odd = Events.tombstone(new EntityRef(tenant, "order", "1"), 1);

            assertThat(sink.apply(List.of(FIRST, odd, SECOND)))
                    .hasSize(2)
                    .last()
                    .isInstanceOf(Outcome.Park.class);
            assertThat(producers.get(0).history())
                    .extracting(ProducerRecord::topic)
                    .containsExactly("events.default");
        }
    }

    @Test
    void a_producer_in_a_fatal_state_is_replaced() throws Exception {
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "orders"), true)) {
            sink.apply(FIRST);
            producers.get(0).sendException = new KafkaException("fatal", new SaslAuthenticationException("refused"));

            assertThat(outage(sink.apply(SECOND))).contains("credentials");
            assertThat(producers.get(0).closed()).isTrue();
            assertThat(sink.apply(SECOND)).isEqualTo(Outcome.applied());
        }
    }

    @Test
    void a_failed_record_aborts_the_producer_before_later_records_are_written() throws Exception {
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "orders"), false)) {
            FutureTask<List<Outcome>> call = new FutureTask<>(() -> sink.apply(List.of(FIRST, SECOND, SECOND)));
            new Thread(call).start();
            awaitSends(1).completeNext();
            awaitSends(3).errorNext(new NotEnoughReplicasException("too few replicas"));

            assertThat(producers.get(0).closed()).isTrue();
            assertThat(call.get()).hasSize(2).startsWith(Outcome.applied());
            assertThat(outage(call.get().get(1))).contains("too few replicas");
        }
    }

    @Test
    void a_record_that_was_acknowledged_behind_a_failure_is_not_sent_again() throws Exception {
        Event other = Events.of(EntityRef.of("order", "2"), 1, "order.changed", "");
        Event failing = Events.of(EntityRef.of("order", "3"), 1, "order.changed", "");
        Event large = Events.of(EntityRef.of("order", "4"), 1, "order.changed", "x".repeat(100));
        List<Callback> sends = new CopyOnWriteArrayList<>();
        Acknowledgements partition = new Acknowledgements();
        try (KafkaSink sink = KafkaSink.builder(SETTINGS, "orders")
                .build(settings ->
                        new MockProducer<>(true, null, new ByteArraySerializer(), new ByteArraySerializer()) {
                            @Override
                            public synchronized Future<RecordMetadata> send(
                                    ProducerRecord<byte[], byte[]> record, Callback callback) {
                                sends.add(callback);
                                if (sends.size() == 3) {
                                    sends.get(1).onCompletion(null, new NotEnoughReplicasException("too few replicas"));
                                }
                                return super.send(record, sends.size() == 2 ? null : callback);
                            }
                        })) {
            assertThat(partition.call(() -> sink.apply(List.of(large, failing, other))))
                    .hasSize(2);
            assertThat(partition.call(() -> sink.apply(List.of(failing, other))))
                    .containsExactly(Outcome.applied(), Outcome.applied());
        }
        assertThat(sends).hasSize(4);
    }

    @Test
    void a_timeout_discards_the_queued_records() throws Exception {
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "orders").timeout(Duration.ofMillis(100)), false)) {
            assertThat(outage(sink.apply(FIRST))).contains("no acknowledgement within 100 ms");
            assertThat(producers.get(0).closed()).isTrue();
        }
    }

    @Test
    void events_that_a_slow_call_did_not_send_are_retried_without_a_failure() throws Exception {
        Duration timeout = Duration.ofMillis(100);
        AtomicLong clock = new AtomicLong();
        try (KafkaSink sink = KafkaSink.builder(SETTINGS, "orders")
                .timeout(timeout)
                .nanoTime(clock::get)
                .build(settings ->
                        new MockProducer<>(true, null, new ByteArraySerializer(), new ByteArraySerializer()) {
                            @Override
                            public synchronized Future<RecordMetadata> send(
                                    ProducerRecord<byte[], byte[]> record, Callback callback) {
                                clock.addAndGet(timeout.toNanos());
                                return super.send(record, callback);
                            }
                        })) {
            assertThat(sink.apply(List.of(FIRST, SECOND)))
                    .containsExactly(Outcome.applied(), Outcome.retry(Duration.ZERO));
        }
    }

    @Test
    void an_interrupt_discards_the_queued_records() {
        try (KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "orders"), false)) {
            FutureTask<Outcome> call = new FutureTask<>(() -> sink.apply(FIRST));
            Thread thread = new Thread(call);
            thread.start();
            awaitSends(1);
            thread.interrupt();

            assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);
            assertThat(producers.get(0).closed()).isTrue();
        }
    }

    @Test
    void a_producer_that_cannot_be_created_is_an_outage() throws Exception {
        try (KafkaSink sink = KafkaSink.builder(SETTINGS, "orders").build(settings -> {
            throw new KafkaException("no resolvable address");
        })) {
            assertThat(outage(sink.apply(FIRST))).contains("no resolvable address");
        }
    }

    @Test
    void a_closed_sink_has_closed_its_producer_and_creates_no_other() throws Exception {
        KafkaSink sink = mocked(KafkaSink.builder(SETTINGS, "orders"), true);
        sink.apply(FIRST);
        sink.close();

        assertThat(outage(sink.apply(SECOND))).contains("is closed");
        assertThat(producers).singleElement().matches(MockProducer::closed);
    }

    /** Asserts that the outcome is an outage, and returns its message. */
    static String outage(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.Failed.class);
        Throwable cause = ((Outcome.Failed) outcome).cause();
        assertThat(cause).isInstanceOf(OutageException.class);
        return cause.getMessage();
    }

    private MockProducer<byte[], byte[]> awaitSends(int count) {
        await().atMost(Duration.ofSeconds(20))
                .until(() -> !producers.isEmpty() && producers.get(0).history().size() == count);
        return producers.get(0);
    }

    private KafkaSink mocked(KafkaSink.Builder builder, boolean acknowledging) {
        return builder.build(
                settings -> {
                    MockProducer<byte[], byte[]> producer = new MockProducer<>(
                            acknowledging, null, new ByteArraySerializer(), new ByteArraySerializer());
                    producers.add(producer);
                    return producer;
                },
                settings -> metadata);
    }

    private void createTopic(String name) {
        metadata.updatePartitions(name, List.of(new PartitionInfo(name, 0, null, null, null)));
    }

    private static KafkaSink.Builder withPartitioner(Object partitioner) {
        Map<String, Object> settings = new HashMap<>(SETTINGS);
        settings.put("partitioner.class", partitioner);
        return KafkaSink.builder(settings, "orders");
    }

    public static class KeyPartitioner implements Partitioner {
        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            return Math.floorMod(Arrays.hashCode(keyBytes), cluster.partitionCountForTopic(topic));
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    /** Stands for the class of the 3.x clients, which keeps its partition until a batch is full. */
    public static class UniformStickyPartitioner extends KeyPartitioner {}

    public static class CountingPartitioner extends RoundRobinPartitioner {}

    public static class ValuePartitioner extends KeyPartitioner {
        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            return super.partition(topic, value, bytes, value, bytes, cluster);
        }
    }
}
