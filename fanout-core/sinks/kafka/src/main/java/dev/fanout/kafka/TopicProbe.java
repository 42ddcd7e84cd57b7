// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Asks the brokers whether a topic is usable, to distinguish a fault of one topic from an outage. Thread-safe.
 *
 * <p>A producer cannot do this: it waits {@code max.block.ms} for a missing topic, on every send. An admin client would
 * not trigger {@code auto.create.topics.enable}. A consumer's metadata request does both, and needs no right to read.
 */
final class TopicProbe {

    /**
     * Why the brokers refuse a topic.
     *
     * @param confirmed whether the fault has outlasted the time that a new topic or ACL needs to reach every broker
     */
    record Fault(Throwable cause, boolean confirmed) {}

    /** How long a topic must be missing or refused before its entities are parked. Brokers may be creating it. */
    private static final Duration GRACE = Duration.ofSeconds(3);

    private final Supplier<Consumer<byte[], byte[]>> consumers;
    private final Map<String, Long> faultySinceNanos = new ConcurrentHashMap<>();
    private final Lock lock = new ReentrantLock();

    private volatile @Nullable Consumer<byte[], byte[]> consumer;
    private volatile boolean closed;

    TopicProbe(Supplier<Consumer<byte[], byte[]>> consumers) {
        this.consumers = consumers;
    }

    /** Whether the failure is a broker's answer about one topic, which says nothing about other topics. */
    static boolean isTopicFault(@Nullable Throwable failure) {
        return failure instanceof TopicAuthorizationException
                || failure instanceof InvalidTopicException
                || failure instanceof PolicyViolationException
                || failure instanceof InvalidRecordException
                || failure instanceof InvalidTimestampException;
    }

    /** Whether the last probe of the topic found a fault. */
    boolean wasFaulty(String topic) {
        return faultySinceNanos.containsKey(topic);
    }

    /** Returns null if the topic is usable. Throws {@link KafkaException} if no broker answers by the deadline. */
    @Nullable
    Fault probe(String topic, long deadlineNanos) throws InterruptedException {
        if (!lock.tryLock(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
            throw new TimeoutException("no broker has answered a request for metadata");
        }
        try {
            Throwable cause = refusal(topic, Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime())));
            if (cause == null) {
                faultySinceNanos.remove(topic);
                return null;
            }
            long since = faultySinceNanos.computeIfAbsent(topic, key -> System.nanoTime());
            return new Fault(cause, System.nanoTime() - since >= GRACE.toNanos());
        } finally {
            lock.unlock();
        }
    }

    /** Ends a running probe, and closes the client. */
    void close() {
        closed = true;
        Consumer<byte[], byte[]> running = consumer;
        if (running != null) {
            running.wakeup();
        }
        lock.lock();
        try {
            closeConsumer();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Throwable refusal(String topic, Duration timeout) {
        if (closed) {
            throw new KafkaException("the sink is closed");
        }
        Consumer<byte[], byte[]> client = consumer;
        if (client == null) {
            client = consumers.get();
            consumer = client;
        }
        try {
            return client.partitionsFor(topic, timeout).isEmpty()
                    ? new UnknownTopicOrPartitionException("the topic does not exist")
                    : null;
        } catch (KafkaException failure) {
            if (isTopicFault(failure)) {
                return failure;
            } else if (isTopicFault(failure.getCause())) {
                return failure.getCause();
            }
            // A client that is never polled keeps stale broker addresses. A new one starts at bootstrap.servers.
            closeConsumer();
            throw failure;
        }
    }

    private void closeConsumer() {
        Consumer<byte[], byte[]> client = consumer;
        consumer = null;
        if (client != null) {
            client.close(CloseOptions.timeout(Duration.ZERO));
        }
    }
}
