// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.FanoutException;
import dev.fanout.internal.call.FanoutThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the reasons for which a consumer receives nothing although it throws nothing: a missing topic, an unreachable
 * broker, a partition without a leader, and an open transaction. It has its own thread, because its requests block
 * during an outage, and needs only the right to describe the topics, which the right to read implies.
 */
final class BrokerMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaProjectionRunner.class);

    /** The offset at which an open transaction holds a partition's readers, and since when. */
    private record Hold(long offset, long sinceNanos) {}

    private final Map<String, Object> settings;
    private final String group;
    private final List<String> topics;
    private final Duration timeout;
    private final Thread thread;
    private final CountDownLatch stopped = new CountDownLatch(1);

    private @Nullable Admin admin;
    private Map<TopicPartition, Hold> holds = Map.of();
    private volatile List<String> problems = List.of();
    private volatile Set<String> refusedTopics = Set.of();

    /** The timeout limits each request and each open transaction. Checks are half of it apart. */
    BrokerMonitor(Map<String, Object> consumerConfig, String group, List<String> topics, Duration timeout) {
        settings = ConnectionSettings.admin(consumerConfig);
        this.group = group;
        this.topics = topics.stream().distinct().toList();
        this.timeout = timeout;
        thread = new FanoutThread(this::run, "fanout-kafka-" + group + "-monitor");
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    void stop() {
        stopped.countDown();
        thread.interrupt();
        try {
            thread.join(timeout);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    List<String> problems() {
        return problems;
    }

    /** The topics that make a subscribed consumer throw, which also stops its other topics. */
    Set<String> refusedTopics() {
        return refusedTopics;
    }

    private void run() {
        try {
            do {
                publish(check());
            } while (!stopped.await(timeout.toMillis() / 2, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            LOG.debug("{} ends", thread.getName());
        } finally {
            closeAdmin();
        }
    }

    private void publish(List<String> found) {
        found.stream().filter(problem -> !problems.contains(problem)).forEach(problem -> LOG.warn("{}", problem));
        if (found.isEmpty() && !problems.isEmpty()) {
            LOG.info("Group {} can read all of its topics again", group);
        }
        problems = List.copyOf(found);
    }

    private List<String> check() throws InterruptedException {
        List<String> found = new ArrayList<>();
        try {
            if (admin == null) {
                admin = Admin.create(settings);
            }
            Admin client = admin;
            checkPartitions(client, checkTopics(client, found), found);
        } catch (ExecutionException | RuntimeException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            String remedy = cause instanceof AuthenticationException
                    ? "correct the consumer's credentials"
                    : "check that they run, and check bootstrap.servers, security.protocol and advertised.listeners";
            // Only the class: the message of a timeout differs each time, and would repeat the warning.
            found.add("Group " + group + " cannot reach the brokers ("
                    + cause.getClass().getSimpleName() + "): " + remedy);
            LOG.debug("The check of group {} failed", group, cause);
            closeAdmin(); // A new client starts at bootstrap.servers again.
        }
        return found;
    }

    /** Returns the partitions that should be readable. */
    private Set<TopicPartition> checkTopics(Admin client, List<String> found)
            throws ExecutionException, InterruptedException {
        Map<String, KafkaFuture<TopicDescription>> answers = client.describeTopics(
                        topics.stream().filter(RecordLayout::isValidTopic).toList(),
                        new DescribeTopicsOptions()
                                .includeAuthorizedOperations(true)
                                .timeoutMs((int) timeout.toMillis()))
                .topicNameValues();
        Set<String> refused = new HashSet<>();
        Set<TopicPartition> partitions = new HashSet<>();
        for (String topic : topics) {
            KafkaFuture<TopicDescription> answer = answers.get(topic);
            if (answer == null) {
                refused.add(topic);
                found.add(cannotRead(topic, "the name is invalid: " + RecordLayout.TOPIC_RULE));
                continue;
            }
            try {
                for (TopicPartitionInfo partition : readable(answer).partitions()) {
                    if (partition.leader() == null || partition.leader().isEmpty()) {
                        found.add(cannotRead(
                                topic, "partition " + partition.partition() + " has no leader: start its brokers"));
                    } else {
                        partitions.add(new TopicPartition(topic, partition.partition()));
                    }
                }
            } catch (ExecutionException e) {
                if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                    found.add(cannotRead(topic, "it does not exist: correct the name, or create the topic"));
                } else if (e.getCause() instanceof TopicAuthorizationException) {
                    refused.add(topic);
                    found.add(cannotRead(
                            topic,
                            "access is denied (TopicAuthorizationException): check the name, and allow the consumer"
                                    + " to read the topic"));
                } else {
                    throw e;
                }
            }
        }
        refusedTopics = Set.copyOf(refused);
        return partitions;
    }

    private static TopicDescription readable(KafkaFuture<TopicDescription> answer)
            throws ExecutionException, InterruptedException {
        TopicDescription topic = answer.get();
        Set<AclOperation> allowed = topic.authorizedOperations();
        // A broker that does not report rights omits DESCRIBE too.
        if (allowed != null && allowed.contains(AclOperation.DESCRIBE) && !allowed.contains(AclOperation.READ)) {
            throw new ExecutionException(new TopicAuthorizationException(Set.of(topic.name())));
        }
        return topic;
    }

    /** Asks each partition's leader, which also shows whether this process can reach it. */
    private void checkPartitions(Admin client, Set<TopicPartition> partitions, List<String> found)
            throws ExecutionException, InterruptedException {
        // In this order, a record that arrives between the two requests does not look like an open transaction.
        Map<TopicPartition, Long> ends = endOffsets(client, partitions, IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Hold> current = new HashMap<>();
        endOffsets(client, partitions, IsolationLevel.READ_COMMITTED).forEach((partition, stable) -> {
            if (stable < ends.getOrDefault(partition, stable)) {
                Hold earlier = holds.get(partition);
                Hold hold =
                        earlier != null && earlier.offset() == stable ? earlier : new Hold(stable, System.nanoTime());
                current.put(partition, hold);
                if (System.nanoTime() - hold.sinceNanos() > timeout.toNanos()) {
                    found.add(cannotRead(
                            partition.topic(),
                            "an open transaction blocks partition " + partition.partition() + " at offset " + stable
                                    + ": end its producer, or abort it with kafka-transactions.sh"));
                }
            }
        });
        holds = current;
    }

    private Map<TopicPartition, Long> endOffsets(Admin client, Set<TopicPartition> partitions, IsolationLevel level)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.forEach(partition -> request.put(partition, OffsetSpec.latest()));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        if (!request.isEmpty()) {
            client.listOffsets(request, new ListOffsetsOptions(level).timeoutMs((int) timeout.toMillis()))
                    .all()
                    .get()
                    .forEach((partition, info) -> offsets.put(partition, info.offset()));
        }
        return offsets;
    }

    private String cannotRead(String topic, String reason) {
        return "Group " + group + " cannot read the topic " + FanoutException.oneLine(topic) + ", because " + reason;
    }

    private void closeAdmin() {
        if (admin != null) {
            Thread.interrupted(); // The latch ends the loop. The flag would keep close from awaiting its thread.
            admin.close(Duration.ZERO);
            admin = null;
        }
    }
}
