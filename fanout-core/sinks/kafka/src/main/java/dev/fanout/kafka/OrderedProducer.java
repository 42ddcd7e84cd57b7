// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Sends batches through one producer so that no record overtakes a failed one. Thread-safe.
 *
 * <p>An idempotent producer keeps the order while it retries. Once it gives up on a record, however, it goes on to write
 * the records behind it. Two rules prevent that:
 *
 * <ul>
 *   <li>If a record is larger than any that its topic has accepted, the call waits for the broker's answer before it
 *       sends more. A record that is too large therefore normally has nothing queued behind it.
 *   <li>Any other failure of a queued record, and a timeout, abort the producer, which discards its queue. Concurrent
 *       calls then report an outage, and the sink creates a new producer. This also replaces a producer that is in a
 *       fatal state.
 * </ul>
 */
final class OrderedProducer {

    /** Larger records are always awaited: the broker limits the compressed size, which the sink cannot see. */
    private static final int MAX_TRUSTED_BYTES = 256 * 1024;

    private final Producer<byte[], byte[]> producer;
    private final RecordLayout layout;
    private final Duration timeout;
    private final Map<String, Integer> largestAccepted = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Throwable> abortCause = new AtomicReference<>();

    OrderedProducer(Producer<byte[], byte[]> producer, RecordLayout layout, Duration timeout) {
        this.producer = producer;
        this.layout = layout;
        this.timeout = timeout;
    }

    /** A send may block for half of the timeout, so a call starts sends only during the other half. */
    static Duration maxBlock(Duration timeout) {
        return timeout.dividedBy(2);
    }

    /** Returns the outcomes of a prefix of the batch, within the timeout. */
    List<Outcome> publish(List<Event> batch) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            List<Outcome> outcomes = new ArrayList<>(batch.size());
            for (Send send : sendAll(batch, deadline)) {
                Outcome outcome = await(send, deadline);
                outcomes.add(outcome);
                if (!outcome.acknowledged()) {
                    return outcomes;
                }
            }
            if (outcomes.size() < batch.size()) {
                // The time ran out. Without an outcome, the engine would count a failure against the next event.
                outcomes.add(Outcome.retry(Duration.ZERO));
            }
            return outcomes;
        } catch (InterruptedException interrupted) {
            abort(interrupted);
            throw interrupted;
        }
    }

    boolean isAborted() {
        return abortCause.get() != null;
    }

    /** Closes the producer and fails the records that it still holds. */
    void abort(Throwable cause) {
        if (abortCause.compareAndSet(null, cause)) {
            producer.close(Duration.ZERO);
        }
    }

    private List<Send> sendAll(List<Event> batch, long deadline) throws InterruptedException {
        long lastStart = deadline - maxBlock(timeout).toNanos();
        List<Send> sends = new ArrayList<>(batch.size());
        for (Event event : batch) {
            ProducerRecord<byte[], byte[]> record = layout.encode(event);
            int size = sizeOf(record);
            boolean awaited = size > largestAccepted.getOrDefault(record.topic(), 0);
            Send send = new Send(record.topic(), new CompletableFuture<>());
            sends.add(send);
            start(record, size, awaited, send.outcome());
            if (awaited || send.outcome().isDone()) {
                if (!await(send, deadline).acknowledged()) {
                    break;
                }
                largestAccepted.merge(record.topic(), Math.min(size, MAX_TRUSTED_BYTES), Math::max);
            }
            if (System.nanoTime() - lastStart > 0) {
                break;
            }
        }
        return sends;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback receives the result.
    private void start(
            ProducerRecord<byte[], byte[]> record, int size, boolean awaited, CompletableFuture<Outcome> result)
            throws InterruptedException {
        String topic = record.topic();
        if (awaited && !RecordLayout.isValidTopic(topic)) {
            result.complete(Outcome.park("the topic " + layout.topic() + " has no valid name for this entity ("
                    + RecordLayout.TOPIC_RULE + "): publish to a fixed topic, then requeue"));
            return;
        }
        Thread caller = Thread.currentThread();
        try {
            producer.send(record, (metadata, failure) -> {
                if (failure == null) {
                    result.complete(Outcome.applied());
                    return;
                }
                // The client calls back on the caller's thread if it refuses a record without queuing it.
                boolean queued = !caller.equals(Thread.currentThread());
                boolean tooLarge =
                        failure instanceof RecordTooLargeException || failure instanceof RecordBatchTooLargeException;
                boolean refusedAlone = awaited && (tooLarge || failure instanceof TopicAuthorizationException);
                if (queued && !refusedAlone) {
                    // Abort here, on the producer's I/O thread, before that thread sends the next records.
                    abort(failure);
                }
                result.complete(tooLarge ? tooLarge(topic, size, queued) : outage(topic, failure));
            });
        } catch (InterruptException interrupted) {
            Thread.interrupted(); // The client has set the flag again, which would make close fail.
            throw (InterruptedException) new InterruptedException().initCause(interrupted);
        } catch (RuntimeException failure) {
            abort(failure);
            result.complete(outage(topic, failure));
        }
    }

    private Outcome await(Send send, long deadline) throws InterruptedException {
        try {
            return send.outcome().get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException unanswered) {
            TimeoutException failure = new TimeoutException("no acknowledgement within " + timeout.toMillis() + " ms");
            abort(failure);
            send.outcome().complete(outage(send.topic(), failure));
            return send.outcome().join();
        }
    }

    private static Outcome tooLarge(String topic, int size, boolean byBroker) {
        String limit = byBroker ? "the topic's max.message.bytes" : "the producer's max.request.size and buffer.memory";
        return Outcome.park("a record of about " + size + " bytes is too large for the Kafka topic " + topic
                + ": raise " + limit + " and requeue, or discard the event");
    }

    private Outcome outage(String topic, Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(abortCause.get(), failure);
        String reason = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        return Outcome.failed(new OutageException(
                "cannot publish to the Kafka topic " + topic + " (" + reason + "): " + remedy(cause), cause));
    }

    private static String remedy(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof AuthenticationException) {
                return "correct the producer's credentials";
            } else if (cause instanceof AuthorizationException) {
                return "allow the producer to write to the topic";
            } else if (cause instanceof UnknownTopicOrPartitionException) {
                return "create the topic";
            }
        }
        return "check that the brokers are reachable, and that the topic exists and has enough in-sync replicas";
    }

    private static int sizeOf(ProducerRecord<byte[], byte[]> record) {
        int size = record.key().length + (record.value() == null ? 0 : record.value().length);
        for (Header header : record.headers()) {
            size += header.key().length() + header.value().length;
        }
        return size;
    }

    private record Send(String topic, CompletableFuture<Outcome> outcome) {}
}
