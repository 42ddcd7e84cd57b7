// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.event;
import static dev.fanout.kafka.TestRecords.label;
import static dev.fanout.kafka.TestRecords.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;

/** The runner against a real broker. {@link ScaleOutTest} kills the processes. */
@Tag("long")
class KafkaProjectionRunnerTest {

    private final Broker broker = Broker.shared();
    private final String group = "group-" + UUID.randomUUID();
    private final Map<String, Object> config = new HashMap<>(broker.clientSettings());
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private final List<KafkaProjectionRunner> runners = new ArrayList<>();

    @AfterEach
    void close() {
        runners.forEach(KafkaProjectionRunner::close);
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().contains(group)));
    }

    @Test
    void the_manuals_setups_run_and_the_second_resumes_where_the_first_closed() {
        String topic = broker.createTopic("asset-events", 1);
        send(broker, topic, 0, event("a", 1));
        Map<String, Object> kafka = config;
        Projection search = this::apply;

        KafkaProjectionRunner runner = KafkaProjectionRunner.builder(kafka, "search")
                .topics("asset-events")
                .selfGated(search)
                .build();
        runner.start(); // call close() at shutdown
        runners.add(runner);
        until(() -> applied.contains("a1"));
        runner.close();

        send(broker, topic, 0, event("a", 2));
        try (AnnotationConfigApplicationContext spring = new AnnotationConfigApplicationContext()) {
            spring.registerBean(Projection.class, () -> search);
            spring.registerBean(Beans.class, () -> new Beans(kafka));
            spring.refresh();
            runners.add(spring.getBean(KafkaProjectionRunner.class));
            until(() -> applied.contains("a2"));
        }
        assertThat(applied).containsExactly("a1", "a2");
        assertThat(runners.get(1).problems()).singleElement().asString().contains("not running");
    }

    static class Beans {

        private final Map<String, Object> kafka;

        Beans(Map<String, Object> kafka) {
            this.kafka = kafka;
        }

        // snippet: kafka-runner-spring
        @Bean(initMethod = "start") // Spring also calls close()
        KafkaProjectionRunner searchRunner(Projection search) {
            return KafkaProjectionRunner.builder(kafka, "search")
                    .topics("asset-events")
                    .selfGated(search)
                    .build();
        }
        // end
    }

    @Test
    void an_outage_and_a_slow_call_outlast_the_poll_interval_while_another_partition_continues() {
        String topic = broker.createTopic(3);
        send(broker, topic, 0, versions("down", 1, 300));
        send(broker, topic, 1, event("slow", 1));
        config.putAll(Map.of("max.poll.interval.ms", 3_000, "heartbeat.interval.ms", 200, "max.poll.records", 10));
        CountDownLatch recovered = new CountDownLatch(1);
        KafkaProjectionRunner runner = start(builder(topic, event -> {
            if (event.entity().id().equals("slow")) {
                recovered.await();
            } else if (event.entity().id().equals("down") && recovered.getCount() > 0) {
                throw new OutageException("the index is down", null);
            }
            return apply(event);
        }));
        until(() -> !runner.problems().isEmpty());
        List<String> members = members();

        await().during(Duration.ofSeconds(4))
                .atMost(Duration.ofMinutes(1))
                .until(() -> members().equals(members));
        send(broker, topic, 2, event("up", 1));
        until(() -> committed(topic, 2) == 1);
        assertThat(runner.problems()).singleElement().asString().contains("partition 0, offset 0", "index is down");
        assertThat(committed(topic, 0) + committed(topic, 1)).isZero();

        recovered.countDown();
        until(() -> committed(topic, 0) == 300 && committed(topic, 1) == 1);
        assertThat(applied).hasSize(302).doesNotHaveDuplicates();
        assertThat(members()).hasSize(1).isEqualTo(members);
        assertThat(runner.problems()).isEmpty();
    }

    @Test
    void a_foreign_record_blocks_until_a_dead_letter_topic_takes_it() {
        String topic = broker.createTopic(2);
        String deadLetters = broker.createTopic(1);
        send(broker, topic, 1, event("a", 1));
        long timestamp = System.currentTimeMillis() - 60_000;
        send(broker, List.of(new ProducerRecord<>(topic, 1, timestamp, new byte[] {1}, new byte[] {2})));
        send(broker, topic, 1, event("b", 1), event("b", 2));
        Projection projection = event -> label(event).equals("b1") ? Outcome.park("too large") : apply(event);

        KafkaProjectionRunner blocked = start(builder(topic, projection));
        until(() -> !blocked.problems().isEmpty());
        assertThat(blocked.problems().get(0)).contains(topic, "partition 1, offset 1", "cannot be decoded");
        blocked.close();
        assertThat(committed(topic, 1)).isEqualTo(1);

        start(builder(topic, projection).deadLetterTopic(deadLetters));
        until(() -> committed(topic, 1) == 4);
        assertThat(applied).containsExactly("a1", "b2");
        List<ConsumerRecord<byte[], byte[]>> copies = broker.read(deadLetters);
        assertThat(copies).hasSize(2);
        ConsumerRecord<byte[], byte[]> foreign = copies.get(0);
        assertThat(foreign.key()).containsExactly(1);
        assertThat(foreign.value()).containsExactly(2);
        assertThat(text(foreign, "original-topic")).isEqualTo(topic);
        assertThat(header(foreign, "original-partition").getInt()).isEqualTo(1);
        assertThat(header(foreign, "original-offset").getLong()).isEqualTo(1);
        assertThat(header(foreign, "original-timestamp").getLong()).isEqualTo(timestamp);
        assertThat(text(foreign, "original-timestamp-type")).isEqualTo("CreateTime");
        assertThat(text(foreign, "original-consumer-group")).isEqualTo(group);
        assertThat(text(foreign, "exception-fqcn")).isEqualTo("dev.fanout.CodecException");
        assertThat(text(foreign, "exception-stacktrace")).contains("KafkaRecords");
        assertThat(text(copies.get(1), "exception-message")).isEqualTo("too large");
        assertThat(KafkaRecords.decode(copies.get(1))).isEqualTo(event("b", 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void a_blocked_partition_moves_to_the_newer_release_without_loss(String protocol) {
        String topic = broker.createTopic(2);
        config.put("group.protocol", protocol);
        if (protocol.equals("classic")) {
            config.put("heartbeat.interval.ms", 200);
        }
        send(broker, topic, 0, versions("a", 1, 100));
        send(broker, topic, 1, versions("b", 1, 100));
        KafkaProjectionRunner older =
                start(builder(topic, event -> event.version() > 50 ? Outcome.unknown("new") : apply(event)));
        until(() -> older.problems().size() == 2);

        start(builder(topic, this::apply));
        until(() -> committed(topic, 0) + committed(topic, 1) == 150);
        older.close();

        until(() -> committed(topic, 0) + committed(topic, 1) == 200);
        assertThat(Set.copyOf(applied)).hasSize(200);
    }

    @Test
    void a_client_error_is_reported_and_the_runner_recovers() {
        String topic = broker.createTopic(1);
        AclBinding denial = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.DENY));
        Broker.join(broker.admin().createAcls(List.of(denial)).all());
        KafkaProjectionRunner runner = start(builder(topic, this::apply));
        until(() -> runner.problems().toString().contains("TopicAuthorizationException"));

        Broker.join(broker.admin().deleteAcls(List.of(denial.toFilter())).all());
        until(() -> runner.problems().isEmpty());
        send(broker, topic, 0, event("a", 1));
        until(() -> applied.contains("a1"));
    }

    @Test
    void a_generation_is_opened_once_it_is_available_and_never_activated() {
        String topic = broker.createTopic(1);
        send(broker, topic, 0, event("a", 1));
        Set<String> written = ConcurrentHashMap.newKeySet();
        AtomicInteger opens = new AtomicInteger();
        AtomicBoolean activated = new AtomicBoolean();
        class Index implements Projection, Generations<Projection> {
            @Override
            public Outcome apply(Event event) {
                return Outcome.park("generation 0");
            }

            @Override
            public Projection open(int generation) {
                if (opens.incrementAndGet() < 3) {
                    throw new IllegalStateException("starting");
                }
                return event -> {
                    written.add(label(event) + " in " + generation);
                    return Outcome.applied();
                };
            }

            @Override
            public void activate(int generation) {
                activated.set(true);
            }
        }
        start(builder(topic, new Index()).generation(2));

        until(() -> committed(topic, 0) == 1);
        assertThat(written).containsExactly("a1 in 2");
        assertThat(activated).isFalse();
    }

    private KafkaProjectionRunner.Builder builder(String topic, Projection projection) {
        return KafkaProjectionRunner.builder(config, group)
                .topics(topic)
                .selfGated(projection)
                .settings(Settings.defaults()
                        .slabRecords(10)
                        .retryBackoff(Duration.ofMillis(50))
                        .retryBackoffCap(Duration.ofMillis(500)));
    }

    private KafkaProjectionRunner start(KafkaProjectionRunner.Builder builder) {
        KafkaProjectionRunner runner = builder.build();
        runners.add(runner);
        runner.start();
        return runner;
    }

    private Outcome apply(Event event) {
        applied.add(label(event));
        return Outcome.applied();
    }

    private long committed(String topic, int partition) {
        OffsetAndMetadata offset = Broker.join(
                        broker.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .get(new TopicPartition(topic, partition));
        return offset == null ? 0 : offset.offset();
    }

    private List<String> members() {
        return Broker.join(broker.admin().describeConsumerGroups(List.of(group)).all()).get(group).members().stream()
                .map(MemberDescription::consumerId)
                .toList();
    }

    private static Event[] versions(String id, int first, int last) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(version -> event(id, version))
                .toArray(Event[]::new);
    }

    private static ByteBuffer header(ConsumerRecord<?, ?> record, String name) {
        return ByteBuffer.wrap(record.headers().lastHeader("kafka_dlt-" + name).value());
    }

    private static String text(ConsumerRecord<?, ?> record, String name) {
        return UTF_8.decode(header(record, name)).toString();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(90)).until(condition);
    }
}
