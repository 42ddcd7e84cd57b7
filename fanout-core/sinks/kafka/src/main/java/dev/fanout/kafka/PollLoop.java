// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.FanoutException;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.runtime.SanitizingLogger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The only thread that uses the Kafka consumer. It passes records to one {@link PartitionWorker} per partition, pauses a
 * partition whose buffer is full, and commits the offsets that the workers have finished.
 *
 * <p>It never calls the projection, so no outage or slow call can exceed {@code max.poll.interval.ms}. After an exception
 * from the client, it replaces the consumer and resumes at the committed offsets.
 *
 * <p>A paused or disconnected process learns late that it has lost its partitions. The broker rejects the commits of a
 * former member, so each successful commit acts as a lease, and workers start no call after it has expired.
 */
final class PollLoop implements ConsumerRebalanceListener {

    private static final SanitizingLogger LOG = SanitizingLogger.of(KafkaProjectionRunner.class);

    private static final Duration POLL = Duration.ofMillis(100);
    /** Used while a working partition is paused, to resume it before its buffer is empty. */
    private static final Duration SHORT_POLL = Duration.ofMillis(5);

    private static final Duration COMMIT_WHILE_STOPPING = Duration.ofSeconds(1);
    private static final Duration BROKER_TIMEOUT = Duration.ofSeconds(5);

    /**
     * What the loop reads.
     *
     * @param resets whether a partition without a valid offset starts at its beginning; otherwise the consumer fails
     * @param joinTimeout how long joining the group may take before it is a problem
     * @param sessionTimeout the consumer's {@code session.timeout.ms}
     * @param maxPollInterval the consumer's {@code max.poll.interval.ms}
     */
    record Source(
            List<String> topics,
            boolean resets,
            Duration joinTimeout,
            Duration sessionTimeout,
            Duration maxPollInterval) {

        /** Leaves a third for the time since the last heartbeat. */
        long leaseNanos() {
            return Math.min(sessionTimeout.toNanos(), maxPollInterval.toNanos()) / 3 * 2;
        }
    }

    private final Supplier<Consumer<byte[], byte[]>> consumers;
    private final Source source;
    private final BrokerMonitor monitor;
    private final PartitionWorker.Context context;
    private final Thread thread;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Map<TopicPartition, PartitionWorker> workers = new ConcurrentHashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
    private final Map<TopicPartition, String> losses = new ConcurrentHashMap<>();

    /** The partitions without a committed offset. They stay paused until the offset of their oldest record is known. */
    private final Set<TopicPartition> withoutOffset = new HashSet<>();

    private Consumer<byte[], byte[]> consumer;
    private boolean committing;
    private long nextCommitNanos = System.nanoTime();
    private long ownedUntilNanos = System.nanoTime();
    private int failures;
    private volatile long lastMemberNanos = System.nanoTime();
    private volatile @Nullable String consumerProblem;
    private volatile @Nullable String commitProblem;

    /** Creates the first consumer on the calling thread, so that invalid properties fail the caller. */
    PollLoop(
            Supplier<Consumer<byte[], byte[]>> consumers,
            Source source,
            BrokerMonitor monitor,
            PartitionWorker.Context context) {
        this.consumers = consumers;
        this.source = source;
        this.monitor = monitor;
        this.context = context;
        consumer = consumers.get();
        thread = new FanoutThread(this::run, "fanout-kafka-" + context.group());
        thread.setDaemon(false); // A process that only consumes has no other thread to keep it alive.
    }

    void start() {
        monitor.start();
        thread.start();
    }

    void stop() {
        stopped.countDown();
        workers.values().forEach(PartitionWorker::stop);
        monitor.stop();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    List<String> problems() {
        List<@Nullable String> all = new ArrayList<>();
        all.add(thread.isAlive() ? consumerProblem : "The consumer thread of group " + context.group() + " has ended");
        all.add(commitProblem);
        workers.values().forEach(worker -> all.add(worker.problem()));
        all.addAll(monitor.problems());
        if (all.stream().allMatch(Objects::isNull)
                && System.nanoTime() - lastMemberNanos > source.joinTimeout().toNanos()) {
            all.add("The consumer has not been able to join group " + context.group() + ": check for a member that"
                    + " delays the rebalance, and that the brokers can create and replicate __consumer_offsets");
        }
        all.addAll(losses.values());
        return all.stream().filter(Objects::nonNull).toList();
    }

    private void run() {
        boolean replace = false;
        do {
            try {
                if (replace) {
                    consumer = consumers.get();
                }
                consume();
            } catch (Throwable failure) {
                report(failure);
            }
            closeConsumer();
            replace = true;
        } while (!awaitStop(context.backoff(failures)));
        DeadLetters deadLetters = context.deadLetters();
        if (deadLetters != null) {
            deadLetters.close();
        }
    }

    private void consume() {
        committing = false;
        // One refused topic fails every poll, so leave it out until the monitor finds it readable.
        Set<String> omitted = new HashSet<>(failures > 0 ? monitor.refusedTopics() : Set.of());
        if (omitted.containsAll(source.topics())) {
            omitted.clear();
        }
        subscribeWithout(omitted);
        Duration timeout = POLL;
        while (stopped.getCount() > 0) {
            if (omitted.retainAll(monitor.refusedTopics())) {
                subscribeWithout(omitted);
            }
            boolean received = poll(timeout);
            if (consumer.groupMetadata().generationId() > 0) {
                lastMemberNanos = System.nanoTime();
            }
            if (failures > 0 && (received || isPositioned())) {
                failures = 0;
                consumerProblem = null;
                LOG.info("The consumer of group {} works again", context.group());
            }
            workers.values().forEach(PartitionWorker::interruptIfOverdue);
            timeout = pauseFullPartitions() ? SHORT_POLL : POLL;
            commitInBackground();
        }
    }

    private void subscribeWithout(Set<String> omitted) {
        consumer.subscribe(
                source.topics().stream()
                        .filter(topic -> !omitted.contains(topic))
                        .toList(),
                this);
    }

    /** Passes new records and positions to the workers, and returns whether there were records. */
    private boolean poll(Duration timeout) {
        try {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(timeout);
            if (stopped.getCount() == 0) {
                return false; // stop() may have missed a new worker.
            }
            for (TopicPartition partition : records.partitions()) {
                Objects.requireNonNull(workers.get(partition)).add(records.records(partition));
            }
            workers.forEach(this::passPosition);
            return !records.isEmpty();
        } catch (InvalidOffsetException invalid) {
            if (!source.resets()) {
                throw invalid;
            }
            Set<TopicPartition> partitions = new HashSet<>(invalid.partitions());
            partitions.retainAll(consumer.assignment());
            if (invalid instanceof OffsetOutOfRangeException outOfRange) {
                outOfRange
                        .offsetOutOfRangePartitions()
                        .forEach((partition, offset) -> reportLoss(partition, "no longer has offset " + offset));
            } else {
                withoutOffset.addAll(partitions);
            }
            if (!partitions.isEmpty()) { // An empty set would rewind every partition.
                consumer.seekToBeginning(partitions);
            }
            return false;
        }
    }

    private void passPosition(TopicPartition partition, PartitionWorker worker) {
        long position;
        try {
            position = consumer.position(partition, Duration.ZERO);
        } catch (TimeoutException notYetKnown) {
            return; // Waiting for a partition without a leader would stop the others.
        }
        // Kafka expires the offsets of a group that is down for long, which then looks like a new group.
        if (withoutOffset.remove(partition) && position > 0) {
            reportLoss(partition, "has no offset of this group and no records before offset " + position);
        }
        worker.fetchedTo(position);
    }

    private void reportLoss(TopicPartition partition, String state) {
        String loss = "Group " + context.group() + " may have lost events: topic " + partition.topic() + ", partition "
                + partition.partition() + " " + state
                + ", and the group continues at its oldest record. Unless the store"
                + " has the deleted events, rebuild the handler that publishes to the topic. Then restart this runner";
        losses.put(partition, loss);
        LOG.warn("{}", loss);
    }

    /** Whether the consumer has joined the group and knows where to read, which shows a recovery on an idle topic. */
    private boolean isPositioned() {
        return consumer.groupMetadata().generationId() > 0
                && consumer.assignment().stream()
                        .allMatch(partition -> consumer.currentLag(partition).isPresent());
    }

    /** Returns whether a paused partition is making progress. */
    private boolean pauseFullPartitions() {
        List<TopicPartition> full = new ArrayList<>();
        List<TopicPartition> free = new ArrayList<>();
        workers.forEach((partition, worker) ->
                (worker.isFull() || withoutOffset.contains(partition) ? full : free).add(partition));
        consumer.pause(full);
        consumer.resume(free);
        return workers.values().stream().anyMatch(worker -> worker.isFull() && worker.problem() == null);
    }

    private void commitInBackground() {
        if (committing || System.nanoTime() - nextCommitNanos < 0) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = uncommitted();
        long sentAt = System.nanoTime();
        if (offsets.isEmpty() && ownedUntilNanos - sentAt < source.leaseNanos() / 2) {
            offsets.putAll(committed);
            offsets.keySet().retainAll(workers.keySet());
        }
        if (offsets.isEmpty()) {
            commitProblem = null;
            return;
        }
        committing = true;
        consumer.commitAsync(offsets, (ignored, failure) -> {
            committing = false;
            nextCommitNanos = System.nanoTime() + POLL.toNanos();
            if (failure == null) {
                committed.putAll(offsets);
                wasMemberAt(sentAt);
                commitProblem = null;
            } else if (commitProblem == null && !(failure instanceof RebalanceInProgressException)) {
                commitProblem = "Group " + context.group() + " cannot commit its offsets and keeps trying: "
                        + FanoutException.oneLine(failure.toString());
                LOG.warn("{}", commitProblem);
            }
        });
    }

    private void wasMemberAt(long nanos) {
        ownedUntilNanos = nanos + source.leaseNanos();
        workers.values().forEach(worker -> worker.ownedUntil(ownedUntilNanos));
    }

    private Map<TopicPartition, OffsetAndMetadata> uncommitted() {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        workers.forEach((partition, worker) -> {
            OffsetAndMetadata finished = worker.finished();
            OffsetAndMetadata known = committed.get(partition);
            if (finished != null && (known == null || known.offset() != finished.offset())) {
                offsets.put(partition, finished);
            }
        });
        return offsets;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> workers.computeIfAbsent(partition, key -> PartitionWorker.start(key, context)));
        wasMemberAt(System.nanoTime());
        // Committing an unchanged position instead would drop the leader epoch, by which a consumer detects a truncated
        // log.
        partitions.forEach(committed::remove);
        committed.putAll(consumer.committed(Set.copyOf(partitions), BROKER_TIMEOUT));
        committed.values().removeIf(Objects::isNull);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        stopWorkers(partitions, this::commitNow);
    }

    private void commitNow() {
        Map<TopicPartition, OffsetAndMetadata> offsets = uncommitted();
        try {
            if (!offsets.isEmpty()) {
                consumer.commitSync(offsets, BROKER_TIMEOUT);
                committed.putAll(offsets);
            }
        } catch (KafkaException e) {
            LOG.info(
                    "Group {} could not commit {}, so the next owner repeats some events: {}",
                    context.group(),
                    offsets.keySet(),
                    e.toString());
        }
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        stopWorkers(partitions, () -> {});
    }

    /**
     * Waits for the running calls, but not so long that the group would expel the consumer. A call that ignores the
     * interrupt can write after the next owner; the store's version check rejects that.
     */
    private void stopWorkers(Collection<TopicPartition> partitions, Runnable commit) {
        List<PartitionWorker> stopping = partitions.stream()
                .filter(workers::containsKey)
                .map(workers::get)
                .toList();
        stopping.forEach(PartitionWorker::stop);
        long deadline = System.nanoTime()
                + Math.min(
                        context.settings().handlerTimeout().toNanos(),
                        source.maxPollInterval().toNanos() / 4 * 3);
        try {
            while (deadline - System.nanoTime() > 0) {
                long next = System.nanoTime() + Math.min(COMMIT_WHILE_STOPPING.toNanos(), deadline - System.nanoTime());
                if (stopping.stream().noneMatch(worker -> worker.outlasts(next))) {
                    break;
                }
                workers.values().forEach(PartitionWorker::interruptIfOverdue);
                commit.run();
            }
            stopping.forEach(worker -> worker.awaitEnd(deadline));
            if (!stopping.isEmpty()) {
                commit.run();
            }
        } finally {
            partitions.forEach(workers::remove);
            partitions.forEach(withoutOffset::remove);
        }
    }

    private void closeConsumer() {
        Thread.interrupted();
        try {
            try {
                onPartitionsRevoked(List.copyOf(workers.keySet()));
            } finally {
                consumer.close(CloseOptions.timeout(BROKER_TIMEOUT));
            }
        } catch (RuntimeException e) {
            LOG.warn("The consumer of group {} did not close cleanly", context.group(), e);
        }
    }

    private void report(Throwable failure) {
        failures++;
        String problem = "The consumer of group " + context.group() + " failed and restarts: "
                + FanoutException.oneLine(failure.toString());
        if (!problem.equals(consumerProblem)) {
            LOG.warn("{}", problem, failure);
        }
        consumerProblem = problem;
    }

    private boolean awaitStop(Duration time) {
        try {
            return stopped.await(time.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            return false; // Only stop() ends the loop.
        }
    }
}
