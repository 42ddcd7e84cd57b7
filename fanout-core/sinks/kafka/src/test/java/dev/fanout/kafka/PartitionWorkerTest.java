// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.event;
import static dev.fanout.kafka.TestRecords.label;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.PrintStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How each outcome affects a partition's offset and the dead-letter topic. */
class PartitionWorkerTest {

    private Settings settings = Settings.defaults()
            .retryBackoff(Duration.ofMillis(1))
            .retryBackoffCap(Duration.ofMillis(5))
            .attempts(2);
    private MockProducer<byte[], byte[]> deadLetters = producer(true);
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicBoolean broken = new AtomicBoolean(true);
    private PartitionWorker worker;
    private long nextOffset;

    @AfterEach
    void stop() {
        worker.stop();
        worker.awaitEnd(System.nanoTime());
    }

    @Test
    void events_without_an_outcome_and_after_an_unacknowledged_one_are_delivered_again() {
        List<List<String>> batches = new CopyOnWriteArrayList<>();
        start(bulk(batch -> {
            batches.add(batch.stream().map(TestRecords::label).toList());
            return switch (batches.size()) {
                case 1 -> List.of(Outcome.skip("not needed"));
                case 2 -> List.of(Outcome.applied(), Outcome.retry(Duration.ZERO), Outcome.applied());
                default -> Collections.nCopies(batch.size(), Outcome.applied());
            };
        }));
        add(event("a", 1), event("b", 1), event("c", 1), event("d", 1));

        until(() -> offset() == 4);
        assertThat(batches)
                .containsExactly(List.of("a1", "b1", "c1", "d1"), List.of("b1", "c1", "d1"), List.of("c1", "d1"));
    }

    @Test
    void the_offset_passes_transaction_markers_but_no_unacknowledged_record() {
        start(event -> broken.get() ? count(Outcome.retry(Duration.ZERO)) : apply(event));
        nextOffset = 3;
        add(event("a", 1));
        worker.fetchedTo(5);

        until(() -> calls.get() > 1);
        assertThat(offset()).isEqualTo(3);
        broken.set(false);
        until(() -> offset() == 5);
    }

    @Test
    void debezium_records_are_skipped_and_other_foreign_records_are_not() {
        start(this::apply);
        add(event("a", 1));
        ConsumerRecord<byte[], byte[]> old = new ConsumerRecord<>("assets", 3, nextOffset++, new byte[1], new byte[1]);
        TestRecords.debezium("assets").headers().forEach(old.headers()::add);
        worker.add(List.of(old, new ConsumerRecord<>("assets", 3, nextOffset++, new byte[1], new byte[2])));
        add(event("a", 2));

        until(() -> offset() == 4);
        assertThat(applied).containsExactly("a1", "a2");
        assertThat(deadLetters.history()).singleElement().matches(copy -> copy.value().length == 2);
    }

    @Test
    void a_null_record_is_applied_only_if_its_deletion_was_not_read() {
        Event read = TestRecords.deletion(EntityRef.of("asset", "a"), 2);
        Event compacted = TestRecords.deletion(EntityRef.of("asset", "b"), 2);
        start(this::apply);
        add(read, event("c", 1));
        until(() -> offset() == 2);

        worker.add(List.of(consumed(TestRecords.followUp("assets", read))));
        until(() -> offset() == 3);
        worker.add(List.of(consumed(TestRecords.followUp("assets", compacted))));
        until(() -> offset() == 4);

        assertThat(applied).containsExactly("a2", "c1", "b2");
    }

    @Test
    void a_null_record_does_not_move_the_offset_past_its_failing_deletion() {
        Event deletion = TestRecords.deletion(EntityRef.of("asset", "a"), 2);
        start(event -> broken.get() ? count(Outcome.retry(Duration.ZERO)) : apply(event));
        add(deletion);
        worker.add(List.of(consumed(TestRecords.followUp("assets", deletion))));

        until(() -> calls.get() > 3);
        assertThat(offset()).isZero();
        broken.set(false);
        until(() -> offset() == 2);
        assertThat(applied).containsExactly("a2");
    }

    static Stream<Outcome> neverDeadLettered() {
        return Stream.of(
                Outcome.retry(Duration.ZERO),
                Outcome.unknown("a newer type"),
                Outcome.failed(new OutageException("down", null)),
                Outcome.failed(new IllegalStateException(new ConnectException())),
                Outcome.failed(new SQLException("disk full", "53100")));
    }

    @ParameterizedTest
    @MethodSource("neverDeadLettered")
    void an_outage_of_one_entity_blocks_although_others_would_succeed(Outcome outcome) {
        start(event -> broken.get() && label(event).equals("b1") ? count(outcome) : apply(event));
        add(event("a", 1), event("b", 1), event("c", 1));

        until(() -> calls.get() > 10);
        assertThat(offset()).isEqualTo(1);
        assertThat(worker.problem()).contains("topic assets, partition 3, offset 1");

        broken.set(false);
        until(() -> offset() == 3 && worker.problem() == null);
        assertThat(applied).containsExactly("a1", "b1", "c1");
        assertThat(deadLetters.history()).isEmpty();
    }

    @Test
    void the_log_the_problem_and_the_dead_letter_have_no_values_of_an_sql_error() {
        SQLException failure = new SQLException(
                "ERROR: null value in column \"city\" violates not-null constraint\n  Detail: Failing row contains (Elm Street).",
                "23502");
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        String problem;
        try {
            start(event -> label(event).equals("a1") ? Outcome.failed(failure) : apply(event));
            add(event("a", 1));
            until(() -> worker.problem() != null);
            problem = worker.problem();
            add(event("b", 1));
            until(() -> offset() == 2);
        } finally {
            System.setErr(before);
        }

        Headers headers = deadLetters.history().get(0).headers();
        assertThat(List.of(
                        log.toString(UTF_8),
                        problem,
                        new String(
                                headers.lastHeader("kafka_dlt-exception-message")
                                        .value(),
                                UTF_8),
                        new String(
                                headers.lastHeader("kafka_dlt-exception-stacktrace")
                                        .value(),
                                UTF_8)))
                .allSatisfy(text -> assertThat(text).contains("column \"city\"").doesNotContain("Elm Street"));
    }

    /** The shape of an HTTP client's exception. */
    public static final class ResponseException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public int getStatusCode() {
            return 504;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_record_that_always_fails_without_a_sign_of_an_outage_is_dead_lettered(boolean batches) {
        Function<List<Event>, List<Outcome>> write = batch -> {
            if (batch.stream().anyMatch(event -> label(event).equals("c1"))) {
                throw new IllegalStateException("status 500");
            }
            return batch.stream().map(this::apply).toList();
        };
        start(batches ? bulk(write) : event -> write.apply(List.of(event)).get(0));
        add("abcdefghijklmnopqrst"
                .chars()
                .mapToObj(id -> event(Character.toString(id), 1))
                .toArray(Event[]::new));

        until(() -> offset() == 20);
        assertThat(applied).hasSize(19).doesNotHaveDuplicates();
        assertThat(deadLetters.history()).hasSize(1);
    }

    @Test
    void an_unrecognized_outage_of_all_entities_dead_letters_nothing() {
        start(event -> broken.get() ? count(Outcome.failed(new IllegalStateException("status 500"))) : apply(event));
        add(event("a", 1), event("b", 1), event("c", 1));

        until(() -> calls.get() > 20);
        broken.set(false);
        until(() -> offset() == 3);
        assertThat(applied).containsExactlyInAnyOrder("a1", "b1", "c1");
        assertThat(deadLetters.history()).isEmpty();
    }

    @Test
    void a_retry_schedule_of_the_process_does_not_dead_letter_a_transient_failure() {
        settings = settings.retrySchedule(List.of(Duration.ofMinutes(1)));
        start(event -> label(event).equals("a1") ? count(Outcome.failed(new ResponseException())) : apply(event));
        add(event("a", 1), event("b", 1));

        until(() -> calls.get() > 10);
        assertThat(deadLetters.history()).isEmpty();
        assertThat(worker.problem()).endsWith("[transient: HTTP status 504]");
    }

    @Test
    void a_projection_reads_its_attempt_number() {
        List<Integer> attempts = new CopyOnWriteArrayList<>();
        start(event -> {
            attempts.add(Fanout.attempt(event));
            return attempts.size() < 3 ? Outcome.failed(new ConnectException()) : apply(event);
        });
        add(event("a", 1), event("a", 2));

        until(() -> offset() == 2);
        assertThat(attempts).containsExactly(1, 2, 3, 1);
    }

    @Test
    void an_unrecognised_outage_dead_letters_nothing_even_if_a_probe_is_the_first_success() {
        start(event -> {
            if (calls.get() > 20 && label(event).equals("b1")) {
                broken.set(false);
            }
            return broken.get() ? count(Outcome.failed(new IllegalStateException("503"))) : apply(event);
        });
        add(event("a", 1), event("a", 2), event("b", 1), event("b", 2));

        until(() -> offset() == 4);
        assertThat(applied).containsExactly("b1", "a1", "a2", "b2");
        assertThat(deadLetters.history()).isEmpty();
    }

    @Test
    void poison_events_in_a_batch_that_throws_are_dead_lettered_alone() {
        start(bulk(batch -> {
            if (batch.stream().anyMatch(event -> List.of("c1", "d1").contains(label(event)))) {
                throw new AssertionError("invalid");
            }
            return batch.stream().map(this::apply).toList();
        }));
        add(event("a", 1), event("b", 1), event("c", 1), event("d", 1), event("c", 2), event("e", 1), event("f", 1));

        until(() -> offset() == 7);
        assertThat(applied).containsExactlyInAnyOrder("a1", "b1", "c2", "e1", "f1");
        assertThat(deadLetters.history())
                .map(record -> KafkaRecords.entity(record.headers()).id())
                .containsExactly("c", "d");
    }

    @Test
    void a_payload_that_does_not_fit_is_dead_lettered_without_a_probe() {
        start(event -> Outcome.skip(String.valueOf(event.payload().as(Integer.class))));
        add(event("a", 1));

        until(() -> offset() == 1);
        assertThat(deadLetters.history()).hasSize(1);
    }

    @Test
    void a_wrapped_decoding_failure_is_dead_lettered_although_its_cause_resembles_a_network_error() {
        start(event -> Outcome.failed(new IllegalStateException(new CodecException("truncated", new EOFException()))));
        add(event("a", 1));

        until(() -> offset() == 1);
        assertThat(deadLetters.history()).hasSize(1);
    }

    @Test
    void a_dead_letter_names_the_root_cause_behind_a_long_message() {
        Exception failure = new RuntimeException("x".repeat(10_000), new IllegalArgumentException("rejects price"));
        start(event -> label(event).equals("a1") ? Outcome.failed(failure) : apply(event));
        add(event("a", 1), event("b", 1));

        until(() -> offset() == 2);
        assertThat(List.of("message", "stacktrace"))
                .map(name -> deadLetters.history().get(0).headers().lastHeader("kafka_dlt-exception-" + name))
                .map(header -> new String(header.value(), StandardCharsets.UTF_8))
                .allMatch(text -> text.startsWith("java.lang.IllegalArgumentException: rejects price"));
    }

    static Stream<Outcome> poison() {
        return Stream.of(Outcome.park("too large"), Outcome.failed(new IllegalStateException("too large")));
    }

    @ParameterizedTest
    @MethodSource("poison")
    void without_a_dead_letter_topic_a_poison_event_blocks_until_it_succeeds(Outcome outcome) {
        deadLetters = null;
        start(event -> broken.get() && label(event).equals("b1") ? count(outcome) : apply(event));
        add(event("a", 1), event("b", 1), event("c", 1));

        until(() -> calls.get() > 10);
        assertThat(offset()).isEqualTo(1);
        assertThat(applied).containsExactly("a1");
        assertThat(worker.problem()).contains("offset 1", "default/asset/b version 1", "too large");

        broken.set(false);
        until(() -> offset() == 3);
    }

    @Test
    void the_offset_waits_for_the_dead_letter_to_be_acknowledged() {
        deadLetters = producer(false);
        start(event -> Outcome.park("too large"));
        add(event("a", 1));

        until(() -> deadLetters.errorNext(new IllegalStateException("refused")));
        until(() -> deadLetters.history().size() == 2);
        assertThat(offset()).isZero();
        assertThat(worker.problem()).contains("its dead letter was not written", "refused");

        deadLetters.completeNext();
        until(() -> offset() == 1);
    }

    @Test
    void a_batch_without_outcomes_is_a_failure() {
        start(bulk(batch -> List.of()));
        add(event("a", 1), event("b", 1));

        until(() -> worker.problem() != null);
        assertThat(worker.problem()).contains("apply must return");
        assertThat(offset()).isZero();
    }

    @Test
    void a_call_that_hangs_is_interrupted_and_retried() {
        settings = settings.handlerTimeout(Duration.ofMillis(20));
        start(event -> {
            if (label(event).equals("a1") && calls.incrementAndGet() < 6) {
                new CountDownLatch(1).await();
            }
            return apply(event);
        });
        add(event("a", 1), event("b", 1));

        until(() -> {
            worker.interruptIfOverdue();
            return offset() == 2;
        });
        assertThat(applied).containsExactly("a1", "b1");
        assertThat(deadLetters.history()).isEmpty();
    }

    @Test
    void a_call_that_gives_up_at_the_interrupt_and_returns_is_retried() {
        settings = settings.handlerTimeout(Duration.ofMillis(200));
        start(event -> {
            try {
                new CountDownLatch(calls.incrementAndGet() == 1 ? 1 : 0).await();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                return Outcome.applied();
            }
            return apply(event);
        });
        add(event("a", 1), event("b", 1));

        until(() -> {
            worker.interruptIfOverdue();
            return offset() == 2;
        });
        assertThat(applied).containsExactly("a1", "b1");
    }

    private void start(Projection projection) {
        worker = PartitionWorker.start(
                new TopicPartition("assets", 3),
                new PartitionWorker.Context(
                        "search",
                        () -> projection,
                        KafkaRecords::decode,
                        settings,
                        deadLetters == null ? null : new DeadLetters(deadLetters, "search", "assets-dlt"),
                        true));
        worker.ownedUntil(System.nanoTime() + Duration.ofHours(1).toNanos());
    }

    private void add(Event... events) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (Event event : events) {
            records.add(consumed(TestRecords.record("assets", 3, event)));
        }
        worker.add(records);
    }

    private ConsumerRecord<byte[], byte[]> consumed(ProducerRecord<byte[], byte[]> sent) {
        ConsumerRecord<byte[], byte[]> record =
                new ConsumerRecord<>("assets", 3, nextOffset++, sent.key(), sent.value());
        sent.headers().forEach(record.headers()::add);
        return record;
    }

    private Outcome apply(Event event) {
        applied.add(label(event));
        return Outcome.applied();
    }

    private Outcome count(Outcome outcome) {
        calls.incrementAndGet();
        return outcome;
    }

    private long offset() {
        OffsetAndMetadata finished = worker.finished();
        return finished == null ? 0 : finished.offset();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(5))
                .until(condition);
    }

    private static MockProducer<byte[], byte[]> producer(boolean acknowledges) {
        return new MockProducer<>(acknowledges, null, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static Projection bulk(Function<List<Event>, List<Outcome>> write) {
        return new Projection() {
            @Override
            public Outcome apply(Event event) {
                throw new UnsupportedOperationException("the runner calls the batch method");
            }

            @Override
            public List<Outcome> apply(List<Event> batch) {
                return write.apply(batch);
            }
        };
    }
}
