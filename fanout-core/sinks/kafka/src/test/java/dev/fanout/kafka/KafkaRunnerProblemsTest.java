// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.event;
import static dev.fanout.kafka.TestRecords.label;
import static dev.fanout.kafka.TestRecords.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each reason for which a runner receives nothing appears in its problems, and disappears with its cause. */
@Tag("long")
class KafkaRunnerProblemsTest {

    private final Broker broker = Broker.shared();
    private final String group = "group-" + UUID.randomUUID();
    private final Map<String, Object> config = new HashMap<>(broker.clientSettings());
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private final List<KafkaProjectionRunner> runners = new ArrayList<>();

    @AfterEach
    void close() {
        runners.forEach(KafkaProjectionRunner::close);
    }

    @Test
    void faulty_topics_are_listed_while_the_other_topics_continue() {
        String good = broker.createTopic(1);
        String denied = broker.createTopic(1);
        String missing = "missing-" + UUID.randomUUID();
        send(broker, good, 0, event("good", 1));
        send(broker, denied, 0, event("denied", 1));
        AclBinding denial = broker.deny(denied, AclOperation.READ);
        KafkaProjectionRunner runner = start(good, denied, missing, "not valid");

        awaitProblem(runner, missing + ", because it does not exist");
        awaitProblem(runner, denied + ", because access is denied");
        awaitProblem(runner, "not valid, because the name is invalid");
        until(() -> applied.contains("good1") && runner.problems().size() == 3);

        broker.remove(denial);
        send(broker, broker.createTopic(missing, 1), 0, event("late", 1));
        until(() -> applied.containsAll(List.of("denied1", "late1"))
                && runner.problems().size() == 1);
    }

    @Test
    void a_broker_that_does_not_answer_is_listed() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            config.put("bootstrap.servers", "127.0.0.1:" + silent.getLocalPort());

            awaitProblem(start("assets"), "cannot reach the brokers");
        }
    }

    @Test
    void a_denied_group_is_listed() {
        AclBinding denial = broker.deny(ResourceType.GROUP, group, AclOperation.ALL);
        KafkaProjectionRunner runner = start(broker.createTopic(1));
        awaitProblem(runner, "GroupAuthorizationException");

        broker.remove(denial);
        until(() -> runner.problems().isEmpty());
    }

    @Test
    void an_open_transaction_is_listed_and_its_records_are_not_applied() {
        String topic = broker.createTopic(1);
        config.put("isolation.level", "read_uncommitted"); // Spring Boot's default
        try (KafkaProducer<byte[], byte[]> producer = transactionalProducer()) {
            begin(producer, topic, event("aborted", 1));
            send(broker, topic, 0, event("a", 1));
            KafkaProjectionRunner runner = start(topic);
            awaitProblem(runner, "an open transaction blocks partition 0 at offset 0");

            producer.abortTransaction();
            until(() -> applied.contains("a1") && runner.problems().isEmpty());
        }
        assertThat(applied).containsExactly("a1");
    }

    @Test
    void records_that_were_deleted_before_the_group_read_them_are_listed() {
        String topic = broker.createTopic(1);
        send(broker, topic, 0, event("a", 1));
        KafkaProjectionRunner first = start(topic);
        until(() -> applied.contains("a1"));
        first.close();
        send(broker, topic, 0, event("lost", 1), event("b", 1));
        deleteBefore(topic, 0, 2);

        KafkaProjectionRunner second = start(topic);
        until(() -> applied.contains("b1"));
        assertThat(second.problems()).anyMatch(problem -> problem.contains("no longer has offset 1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void a_start_without_an_offset_is_listed_for_the_partitions_that_have_lost_records(String protocol) {
        config.put("group.protocol", protocol);
        String topic = broker.createTopic(4);
        send(broker, topic, 0, event("lost", 1), event("a", 1));
        send(broker, topic, 1, event("lost", 2));
        send(broker, topic, 2, event("b", 1));
        deleteBefore(topic, 0, 1);
        deleteBefore(topic, 1, 1);

        KafkaProjectionRunner first = start(topic);
        until(() -> committed(topic, 4).equals(List.of(2L, 1L, 1L, 0L)));
        assertThat(applied).containsExactlyInAnyOrder("a1", "b1");
        assertThat(losses(first))
                .hasSize(2)
                .anyMatch(
                        loss -> loss.contains("partition 0 has no offset of this group and no records before offset 1"))
                .anyMatch(loss -> loss.contains("partition 1 has no offset"));
        first.close();

        send(broker, topic, 1, event("c", 1));
        KafkaProjectionRunner second = start(topic);
        until(() -> applied.contains("c1"));
        assertThat(losses(second)).isEmpty();
    }

    @Test
    void a_loss_is_listed_after_the_offsets_have_expired_too() {
        String topic = broker.createTopic(1);
        send(broker, topic, 0, event("a", 1));
        KafkaProjectionRunner first = start(topic);
        until(() -> applied.contains("a1"));
        first.close();
        send(broker, topic, 0, event("lost", 1), event("b", 1));
        deleteBefore(topic, 0, 2);
        Broker.join(broker.admin().deleteConsumerGroups(List.of(group)).all());

        KafkaProjectionRunner second = start(topic);
        until(() -> applied.contains("b1"));
        assertThat(losses(second)).singleElement().asString().contains(topic, "no records before offset 2");
    }

    @Test
    void a_start_on_a_compacted_topic_is_no_loss() {
        String topic = broker.createTopic(
                group, 1, Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        until(() -> {
            send(broker, topic, 0, event("a", 1)); // Compaction skips the active segment, so roll it.
            return broker.read(topic).get(0).offset() > 0;
        });

        KafkaProjectionRunner runner = start(topic);
        until(() -> applied.contains("a1"));
        assertThat(losses(runner)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void transaction_markers_and_aborted_records_are_neither_lag_nor_a_loss(String protocol) {
        config.put("group.protocol", protocol);
        String topic = broker.createTopic(1);
        KafkaProjectionRunner first = start(topic);
        try (KafkaProducer<byte[], byte[]> producer = transactionalProducer()) {
            begin(producer, topic, event("aborted", 1));
            producer.abortTransaction();
            until(() -> committed(topic, 1).equals(List.of(2L)));
            begin(producer, topic, event("a", 1));
            producer.commitTransaction();
            until(() -> committed(topic, 1).equals(List.of(4L)));
        }
        first.close();
        deleteBefore(topic, 0, 4);
        send(broker, topic, 0, event("b", 1));

        KafkaProjectionRunner second = start(topic);
        until(() -> applied.contains("b1"));
        assertThat(losses(second)).isEmpty();
        assertThat(applied).containsExactly("a1", "b1");
    }

    private KafkaProducer<byte[], byte[]> transactionalProducer() {
        Map<String, Object> settings = new HashMap<>(broker.clientSettings());
        settings.putAll(Map.of("transactional.id", group, "transaction.timeout.ms", 300_000));
        KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        producer.initTransactions();
        return producer;
    }

    private static void begin(KafkaProducer<byte[], byte[]> producer, String topic, Event event) {
        producer.beginTransaction();
        assertThat(producer.send(TestRecords.record(topic, 0, event))).succeedsWithin(Duration.ofMinutes(2));
    }

    private void deleteBefore(String topic, int partition, long offset) {
        Broker.join(broker.admin()
                .deleteRecords(Map.of(new TopicPartition(topic, partition), RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    /** Returns the group's offset in each partition, or -1. */
    private List<Long> committed(String topic, int partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets =
                Broker.join(broker.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
        return IntStream.range(0, partitions)
                .mapToObj(partition -> offsets.get(new TopicPartition(topic, partition)))
                .map(offset -> offset == null ? -1 : offset.offset())
                .toList();
    }

    private static List<String> losses(KafkaProjectionRunner runner) {
        return runner.problems().stream()
                .filter(problem -> problem.contains("may have lost"))
                .toList();
    }

    private KafkaProjectionRunner start(String... topics) {
        KafkaProjectionRunner runner = KafkaProjectionRunner.builder(config, group)
                .topics(topics)
                .selfGated(event -> {
                    applied.add(label(event));
                    return Outcome.applied();
                })
                .settings(
                        Settings.defaults().retryBackoff(Duration.ofMillis(200)).retryBackoffCap(Duration.ofSeconds(1)))
                .brokerTimeout(Duration.ofSeconds(2))
                .build();
        runners.add(runner);
        runner.start();
        return runner;
    }

    private static void awaitProblem(KafkaProjectionRunner runner, String text) {
        await().atMost(Duration.ofSeconds(90))
                .untilAsserted(() -> assertThat(runner.problems()).anyMatch(problem -> problem.contains(text)));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(90)).until(condition);
    }
}
