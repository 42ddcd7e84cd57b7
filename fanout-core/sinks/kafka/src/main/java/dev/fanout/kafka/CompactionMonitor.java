// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.kafka.CleanupPolicies.Policy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects compacted topics to which partitions were added. Compaction works within a partition, so a tombstone in a
 * key's new partition never removes the payloads in its old one. Thread-safe.
 *
 * <p>The monitor reads the oldest records of each partition, and looks for a key that now hashes to another partition.
 * This needs no stored state, so it also finds partitions that were added while the application was down. Adding
 * partitions moves at least half of all keys, so a small sample is enough. Without the rights to do this, or with a
 * custom partitioner, the monitor reports only an increase that this process has seen.
 *
 * <p>It also reports a compacted topic in which a custom key stands for several entities, or in which a sampled
 * record has another key than its entity has now.
 */
final class CompactionMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaSink.class);

    private static final String KIND = "kafka_partitions_added";
    private static final String REMEDY =
            "Publish to a new topic, rebuild the handler, move the consumers, and delete this topic.";
    private static final int SAMPLE_RECORDS = 200;
    private static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration INTERVAL = Duration.ofMinutes(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

    private final Map<String, Object> settings;
    private final RecordLayout layout;
    private final CleanupPolicies policies;

    private final Map<String, Set<String>> writtenTypes = new ConcurrentHashMap<>();
    private final Map<String, Problem> changedKeys = new ConcurrentHashMap<>();
    private final Map<String, Integer> partitionCounts = new ConcurrentHashMap<>();
    private final Set<String> grown = ConcurrentHashMap.newKeySet();
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private final Set<String> due = ConcurrentHashMap.newKeySet();
    private final Map<String, Problem> problems = new ConcurrentHashMap<>();
    private final RecentKeys recentKeys = new RecentKeys();
    private final Set<String> withSharedKeys = ConcurrentHashMap.newKeySet();
    private final Map<String, Problem> keyProblems = new ConcurrentHashMap<>();
    private final Semaphore wakeUps = new Semaphore(0);

    private final ThreadFactory threads = FanoutThread.factory("fanout-kafka-compaction-monitor");
    private @Nullable Thread thread;
    private volatile boolean closed;

    CompactionMonitor(Map<String, Object> producerSettings, RecordLayout layout) {
        settings = producerSettings;
        this.layout = layout;
        policies = new CleanupPolicies(producerSettings);
    }

    /**
     * Returns whether a deletion in a topic needs a null record. If the policy cannot be read, the topic counts as compacted,
     * unless the layout has no null values, so that its consumers may expect none.
     */
    boolean isCompacted(String topic, Duration timeout) throws ExecutionException, InterruptedException {
        Policy policy = policies.read(topic, timeout);
        return policy == Policy.COMPACTED || (policy == Policy.UNREADABLE && layout.nullValues());
    }

    /** Records the number of partitions that the producer uses, and checks the topic in the background if it is new. */
    void observe(String topic, int partitions) {
        Integer before = partitionCounts.put(topic, partitions);
        if (before != null && before == partitions) {
            return;
        }
        if (before != null && partitions > before) {
            grown.add(topic);
        } else {
            grown.remove(topic); // Only a new topic has fewer partitions.
        }
        if (partitions > 1) {
            checkSoon(topic);
        } else {
            problems.remove(topic);
        }
    }

    /** Checks the topic even if this process does not write to it. */
    void watch(String topic) {
        if (watched.add(topic)) {
            checkSoon(topic);
        }
    }

    /** Records an entity type that the sink writes. Records of other types may come from a sink with other keys. */
    void observeType(String topic, String type) {
        Set<String> types = writtenTypes.computeIfAbsent(topic, _ -> ConcurrentHashMap.newKeySet());
        if (types.add(type) && watched.contains(topic)) {
            checkSoon(topic);
        }
    }

    void watchWrittenTopics() {
        writtenTypes.keySet().forEach(this::watch);
    }

    /** Records a custom key. If another entity has it too, checks in the background whether the topic is compacted. */
    void observeKey(String topic, byte[] key, EntityRef entity) {
        if (!withSharedKeys.contains(topic) && recentKeys.isShared(topic, key, entity) && withSharedKeys.add(topic)) {
            checkSoon(topic);
        }
    }

    List<Problem> problems() {
        return Stream.of(problems, keyProblems, changedKeys)
                .flatMap(byTopic -> byTopic.values().stream())
                .toList();
    }

    synchronized void close() {
        closed = true;
        if (thread != null) {
            thread.interrupt();
            try {
                thread.join(SAMPLE_TIMEOUT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        policies.close();
    }

    private synchronized void checkSoon(String topic) {
        watched.add(topic);
        due.add(topic);
        if (thread == null && !closed) {
            thread = threads.newThread(this::run);
            thread.start();
        }
        wakeUps.release();
    }

    private void run() {
        long nextRound = System.nanoTime() + INTERVAL.toNanos();
        while (!closed) {
            try {
                if (wakeUps.tryAcquire(RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    wakeUps.drainPermits();
                }
                if (System.nanoTime() - nextRound > 0) {
                    nextRound = System.nanoTime() + INTERVAL.toNanos();
                    due.addAll(watched);
                }
                checkDueTopics();
            } catch (InterruptedException | RuntimeException e) {
                LOG.debug("The check for added partitions ended early", e);
            }
        }
    }

    private void checkDueTopics() throws InterruptedException {
        for (String topic : List.copyOf(due)) {
            if (closed) {
                return;
            }
            due.remove(topic);
            try {
                Problem problem = check(topic);
                problems.compute(topic, (_, _) -> problem);
            } catch (ExecutionException | RuntimeException e) {
                if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                    // The next write to a topic of this name starts a new check.
                    partitionCounts.remove(topic);
                    problems.remove(topic);
                    changedKeys.remove(topic);
                } else {
                    due.add(topic);
                    LOG.debug("Cannot check the topic {} for added partitions yet", topic, e);
                }
            }
        }
    }

    private @Nullable Problem check(String topic) throws ExecutionException, InterruptedException {
        Policy policy = policies.read(topic, SAMPLE_TIMEOUT);
        if (policy == Policy.UNREADABLE) {
            reportSharedKeys(
                    topic, Severity.WARNING, " Allow the producer DescribeConfigs, so that the sink can check.");
            return grown.contains(topic) ? suspected(topic) : null;
        }
        if (policy == Policy.NOT_COMPACTED) {
            keyProblems.remove(topic);
            changedKeys.remove(topic);
            return null;
        }
        reportSharedKeys(topic, Severity.ERROR, "");
        return isAffected(topic) ? confirmed(topic) : null;
    }

    private void reportSharedKeys(String topic, Severity severity, String advice) {
        if (withSharedKeys.contains(topic)) {
            String cause = "Several entities have the same key in the Kafka topic " + topic
                    + ". Compaction keeps the records of only one of them.";
            String remedy = "Give each entity its own key or turn compaction off, then rebuild the handler." + advice;
            keyProblems.put(topic, new Problem("kafka_key_shared", topic, severity, cause, remedy));
        }
    }

    private boolean isAffected(String topic) {
        try (Consumer<byte[], byte[]> consumer = new KafkaConsumer<>(ConnectionSettings.consumer(settings, false))) {
            Sample sample = sample(consumer, topic);
            if (sample.rekeyed()) {
                changedKeys.put(topic, keyChanged(topic));
            } else {
                changedKeys.remove(topic);
            }
            return settings.get(ProducerConfig.PARTITIONER_CLASS_CONFIG) == null
                    ? sample.moved()
                    : grown.contains(topic);
        } catch (AuthorizationException denied) {
            return grown.contains(topic);
        }
    }

    /** Whether a sampled payload is in another partition than its key, or has another key than its entity. */
    private record Sample(boolean moved, boolean rekeyed) {}

    private Sample sample(Consumer<byte[], byte[]> consumer, String topic) {
        List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList();
        consumer.assign(partitions);
        Map<TopicPartition, Long> unread = new HashMap<>(consumer.endOffsets(partitions));
        int[] sampled = new int[partitions.size()];
        Set<Map.Entry<Integer, ByteBuffer>> moved = new HashSet<>();
        Set<Map.Entry<Integer, ByteBuffer>> rekeyed = new HashSet<>();
        long deadline = System.nanoTime() + SAMPLE_TIMEOUT.toNanos();
        while (!unread.isEmpty()) {
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException("cannot read " + unread.keySet());
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                sampled[record.partition()]++;
                if (record.key() == null) {
                    continue;
                }
                Map.Entry<Integer, ByteBuffer> key = Map.entry(record.partition(), ByteBuffer.wrap(record.key()));
                if (record.value() == null) {
                    moved.remove(key);
                    rekeyed.remove(key);
                    continue;
                }
                if (isMisplaced(record, partitions.size())) {
                    moved.add(key);
                }
                if (hasEarlierKey(record)) {
                    rekeyed.add(key);
                }
            }
            unread.entrySet()
                    .removeIf(end -> sampled[end.getKey().partition()] >= SAMPLE_RECORDS
                            || consumer.position(end.getKey()) >= end.getValue());
            consumer.pause(partitions.stream()
                    .filter(partition -> !unread.containsKey(partition))
                    .toList());
        }
        return new Sample(!moved.isEmpty(), !rekeyed.isEmpty());
    }

    private boolean hasEarlierKey(ConsumerRecord<byte[], byte[]> record) {
        try {
            EntityRef entity = KafkaRecords.entity(record.headers());
            return writtenTypes.getOrDefault(record.topic(), Set.of()).contains(entity.type())
                    && !Arrays.equals(record.key(), layout.key(record.topic(), entity));
        } catch (RuntimeException noKey) {
            // The record is from an unrelated producer, or the key function fails, which a delivery reports.
            return false;
        }
    }

    /** Ignores the records of unrelated producers, which may use another hash. */
    private static boolean isMisplaced(ConsumerRecord<byte[], byte[]> record, int partitions) {
        return (record.headers().lastHeader(HeaderNames.GATE_VERSION) != null
                        || KafkaRecords.isFromDebezium(record.headers()))
                && Utils.toPositive(Utils.murmur2(record.key())) % partitions != record.partition();
    }

    private static Problem confirmed(String topic) {
        String cause = "Keys of the compacted Kafka topic " + topic + " have moved, because partitions were added."
                + " The old partitions keep the payloads of deleted and erased entities.";
        return new Problem(KIND, topic, Severity.ERROR, cause, REMEDY);
    }

    private static Problem keyChanged(String topic) {
        String cause = "The compacted Kafka topic " + topic + " holds records under keys that the sink no longer uses."
                + " Updates, deletes and erasures do not replace them.";
        return new Problem("kafka_key_changed", topic, Severity.ERROR, cause, REMEDY);
    }

    private static Problem suspected(String topic) {
        String cause = "Partitions were added to the Kafka topic " + topic + ". If it is compacted, the old partitions"
                + " keep the payloads of deleted and erased entities.";
        String remedy = "Allow the producer DescribeConfigs and Read on the topic, so that the sink can check it.";
        return new Problem(KIND, topic, Severity.WARNING, cause, remedy);
    }
}
