// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.internal.error.CauseChain;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 *
 * <p>If the sink has several topics, a fault of one topic parks the entity, so that the other topics continue.
 */
final class OrderedProducer {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaSink.class);

    /** Larger records are always awaited: the broker limits the compressed size, which the sink cannot see. */
    private static final int MAX_TRUSTED_BYTES = 256 * 1024;

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);

    private final Producer<byte[], byte[]> producer;
    private final RecordLayout layout;
    private final Duration timeout;
    private final LongSupplier nanoTime;
    private final TopicProbe probe;
    private final CompactionMonitor compaction;
    private final Map<String, Integer> largestAccepted = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Throwable> abortCause = new AtomicReference<>();

    OrderedProducer(
            Producer<byte[], byte[]> producer,
            RecordLayout layout,
            Duration timeout,
            LongSupplier nanoTime,
            TopicProbe probe,
            CompactionMonitor compaction) {
        this.producer = producer;
        this.layout = layout;
        this.timeout = timeout;
        this.nanoTime = nanoTime;
        this.probe = probe;
        this.compaction = compaction;
    }

    /** A send may block for half of the timeout, so a call starts sends only during the other half. */
    static Duration maxBlock(Duration timeout) {
        return timeout.dividedBy(2);
    }

    /** Returns the outcomes of the events that were sent within the timeout, also behind a failure. */
    List<Outcome> publish(List<Event> batch) throws InterruptedException {
        long deadline = nanoTime.getAsLong() + timeout.toNanos();
        try {
            List<Outcome> outcomes = new ArrayList<>(batch.size());
            Set<String> topics = new HashSet<>();
            boolean failed = false;
            Outcome ofEvent = Outcome.applied();
            for (Send send : sendAll(batch, deadline)) {
                Outcome outcome = failed ? send.outcome().getNow(Outcome.retry(Duration.ZERO)) : await(send, deadline);
                if (!failed && outcome instanceof Outcome.Failed) {
                    // The topic may have been deleted or closed to this producer, so probe it again.
                    largestAccepted.remove(send.topic());
                }
                failed |= !outcome.acknowledged();
                ofEvent = ofEvent.acknowledged() ? outcome : ofEvent;
                if (send.endsEvent()) {
                    outcomes.add(ofEvent);
                    ofEvent = Outcome.applied();
                }
                topics.add(send.topic());
            }
            if (!ofEvent.acknowledged()) {
                outcomes.add(ofEvent); // The event's remaining records were not sent.
            }
            if (!failed) {
                topics.forEach(this::observePartitions);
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
        Map<String, Boolean> compacted = new HashMap<>();
        for (Event event : batch) {
            List<ProducerRecord<byte[], byte[]>> records;
            try {
                records = new ArrayList<>(layout.records(event));
            } catch (TopicChoice.UndeclaredTopicException undeclared) {
                sends.add(Send.refused("", Outcome.park(String.valueOf(undeclared.getMessage()))));
                break;
            } catch (RuntimeException failure) {
                sends.add(Send.refused("", Outcome.failed(failure)));
                break;
            }
            for (int i = 0; i < records.size(); i++) {
                ProducerRecord<byte[], byte[]> record = records.get(i);
                if (layout.hasSeveralTopics() && !largestAccepted.containsKey(record.topic())) {
                    Outcome refusal = checkTopic(record.topic(), batch, lastStart);
                    if (refusal != null) {
                        sends.add(Send.refused(record.topic(), refusal));
                        return sends;
                    }
                }
                try {
                    if (layout.needsFollowUp(event, record) && isCompacted(record.topic(), compacted, deadline)) {
                        records.add(i + 1, layout.followUp(event, record));
                    }
                } catch (ExecutionException failure) {
                    sends.add(Send.refused(record.topic(), outage(record.topic(), failure)));
                    return sends;
                }
                compaction.observeType(record.topic(), event.entity().type());
                if (layout.customKey() != null) {
                    compaction.observeKey(record.topic(), record.key(), event.entity());
                }
                Send send = new Send(record.topic(), new CompletableFuture<>(), i == records.size() - 1);
                sends.add(send);
                if (!send(record, send, deadline)) {
                    return sends;
                }
            }
            if (nanoTime.getAsLong() - lastStart > 0) {
                break;
            }
        }
        return sends;
    }

    /** Asks once for each batch and topic. A failure aborts the producer, whose metadata may list a deleted topic. */
    private boolean isCompacted(String topic, Map<String, Boolean> known, long deadline)
            throws ExecutionException, InterruptedException {
        Boolean compacted = known.get(topic);
        if (compacted == null) {
            try {
                producer.partitionsFor(topic); // Lets the brokers create the topic, as a send would.
                compacted = compaction.isCompacted(topic, Duration.ofNanos(deadline - nanoTime.getAsLong()));
            } catch (InterruptException interrupted) {
                throw unwrap(interrupted);
            } catch (ExecutionException | RuntimeException failure) {
                abort(failure instanceof ExecutionException ? Objects.requireNonNull(failure.getCause()) : failure);
                throw new ExecutionException(failure);
            }
            known.put(topic, compacted);
        }
        return compacted;
    }

    /** Returns false if the record is known to have failed. */
    private boolean send(ProducerRecord<byte[], byte[]> record, Send send, long deadline) throws InterruptedException {
        int size = sizeOf(record);
        boolean awaited = size > largestAccepted.getOrDefault(record.topic(), 0);
        start(record, size, awaited, send.outcome());
        if (awaited || send.outcome().isDone()) {
            if (!await(send, deadline).acknowledged()) {
                return false;
            }
            largestAccepted.merge(record.topic(), Math.min(size, MAX_TRUSTED_BYTES), Math::max);
        }
        return true;
    }

    /** Returns null if the topic is usable, and otherwise the outcome of its events. */
    private @Nullable Outcome checkTopic(String topic, List<Event> batch, long deadline) throws InterruptedException {
        if (!RecordLayout.isValidTopic(topic)) {
            return Outcome.park("the topic " + layout.topic() + " has no valid name for this entity ("
                    + RecordLayout.TOPIC_RULE + "): publish to a fixed topic, then requeue");
        }
        try {
            boolean known = probe.wasFaulty(topic);
            TopicProbe.Fault fault = probe.probe(topic, deadline);
            if (fault == null) {
                return null;
            }
            if (!known) {
                probeOtherTopics(batch, deadline);
            }
            return fault.confirmed() ? topicFault(topic, fault.cause()) : Outcome.retry(PROBE_INTERVAL);
        } catch (InterruptException interrupted) {
            throw unwrap(interrupted);
        } catch (KafkaException failure) {
            return outage(topic, failure);
        }
    }

    /** Starts the grace periods of all of the batch's faulty topics together, so that they do not add up. */
    private void probeOtherTopics(List<Event> batch, long deadline) throws InterruptedException {
        Set<String> seen = new HashSet<>(largestAccepted.keySet());
        for (Event event : batch) {
            for (String topic : layout.topicsOf(event.entity())) {
                if (seen.add(topic) && RecordLayout.isValidTopic(topic) && !probe.wasFaulty(topic)) {
                    probe.probe(topic, deadline);
                }
            }
        }
    }

    /** The producer has just written to the topic, so it answers from its cache. */
    private void observePartitions(String topic) {
        try {
            compaction.observe(topic, producer.partitionsFor(topic).size());
        } catch (KafkaException | IllegalStateException unavailable) {
            LOG.debug("The partitions of {} are unknown until the next batch", topic, unavailable);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback receives the result.
    private void start(
            ProducerRecord<byte[], byte[]> record, int size, boolean awaited, CompletableFuture<Outcome> result)
            throws InterruptedException {
        String topic = record.topic();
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
                boolean refusedAlone = awaited && (tooLarge || TopicProbe.isTopicFault(failure));
                if (queued && !refusedAlone) {
                    // Abort here, on the producer's I/O thread, before that thread sends the next records.
                    abort(failure);
                }
                if (tooLarge) {
                    result.complete(tooLarge(topic, size, queued));
                } else if (refusedAlone && layout.hasSeveralTopics()) {
                    result.complete(topicFault(topic, failure));
                } else {
                    result.complete(outage(topic, failure));
                }
            });
        } catch (InterruptException interrupted) {
            throw unwrap(interrupted);
        } catch (RuntimeException failure) {
            abort(failure);
            result.complete(outage(topic, failure));
        }
    }

    private Outcome await(Send send, long deadline) throws InterruptedException {
        try {
            return send.outcome().get(deadline - nanoTime.getAsLong(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException unanswered) {
            TimeoutException failure = new TimeoutException("no acknowledgement within " + timeout.toMillis() + " ms");
            abort(failure);
            send.outcome().complete(outage(send.topic(), failure));
            return send.outcome().join();
        }
    }

    private static InterruptedException unwrap(InterruptException interrupted) {
        Thread.interrupted(); // The client has set the flag again, which would make close fail.
        return (InterruptedException) new InterruptedException().initCause(interrupted);
    }

    private static Outcome tooLarge(String topic, int size, boolean byBroker) {
        String limit = byBroker ? "the topic's max.message.bytes" : "the producer's max.request.size and buffer.memory";
        return Outcome.park("a record of about " + size + " bytes is too large for the Kafka topic " + topic
                + ": raise " + limit + " and requeue, or discard the event");
    }

    private static Outcome topicFault(String topic, Throwable cause) {
        return Outcome.park("cannot publish to the Kafka topic " + topic + " (" + cause.getMessage() + "): "
                + remedy(cause) + ", then requeue");
    }

    private Outcome outage(String topic, Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(abortCause.get(), failure);
        String reason = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        return Outcome.failed(new OutageException(
                "cannot publish to the Kafka topic " + topic + " (" + reason + "): " + remedy(cause), cause));
    }

    private static String remedy(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            String remedy = switch (cause) {
                case AuthenticationException _ -> "correct the producer's credentials";
                case AuthorizationException _ -> "allow the producer to write to the topic";
                case UnknownTopicOrPartitionException _ -> "create the topic";
                default -> TopicProbe.isTopicFault(cause) ? "correct the topic's name or settings" : null;
            };
            if (remedy != null) {
                return remedy;
            }
        }
        return "check that the brokers are reachable, and that the topic exists and has enough in-sync replicas";
    }

    private static int sizeOf(ProducerRecord<byte[], byte[]> record) {
        int size = record.key().length + (record.value() == null ? 0 : record.value().length);
        for (Header header : record.headers()) {
            size += header.key().length() + (header.value() == null ? 0 : header.value().length);
        }
        return size;
    }

    /** One record. An event is acknowledged with the last of its records. */
    private record Send(String topic, CompletableFuture<Outcome> outcome, boolean endsEvent) {

        static Send refused(String topic, Outcome outcome) {
            return new Send(topic, CompletableFuture.completedFuture(outcome), true);
        }
    }
}
