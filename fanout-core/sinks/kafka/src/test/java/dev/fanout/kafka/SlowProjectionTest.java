// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The runner with a projection that turns slow after a fast run. */
@Tag("long")
@Tag("timing")
class SlowProjectionTest {

    private static final TopicPartition PARTITION = new TopicPartition("assets", 0);
    private static final int RECORDS = 200;
    private static final int FAST_CALLS = 100;

    private final AtomicInteger calls = new AtomicInteger();
    private final Semaphore mayReturn = new Semaphore(FAST_CALLS);
    private final Client client = new Client();
    private Settings settings = Settings.defaults();
    private Duration sessionTimeout = Duration.ofSeconds(45);
    private Duration maxPollInterval = Duration.ofMinutes(5);
    private PollLoop loop;

    private static final class Client extends MockConsumer<byte[], byte[]> {
        volatile long committed;
        volatile boolean disconnected;

        Client() {
            super("earliest");
        }

        @Override
        @SuppressWarnings("UnsynchronizedOverridesSynchronized") // Only the poll loop uses the mock.
        public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
            LockSupport.parkNanos(1_000_000);
            return super.poll(timeout);
        }

        @Override
        public synchronized void commitAsync(
                Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
            if (!disconnected) {
                committed = offsets.get(PARTITION).offset();
            }
            if (callback != null) {
                callback.onComplete(offsets, disconnected ? new RetriableCommitFailedException("disconnected") : null);
            }
        }
    }

    @AfterEach
    void stop() {
        mayReturn.release(RECORDS);
        loop.stop();
    }

    @Test
    void finished_calls_are_committed_during_a_slow_call_and_a_stop_starts_no_other() throws Exception {
        start(this::apply);
        until(() -> calls.get() > FAST_CALLS && client.committed == FAST_CALLS);

        Thread closing = new Thread(loop::stop);
        closing.start();
        // Only the join at the end of stop() shows that the worker is stopped. The thread can be BLOCKED before that.
        until(() -> closing.getState() == Thread.State.WAITING);
        mayReturn.release(RECORDS);
        closing.join();

        assertThat(calls).hasValue(FAST_CALLS + 1);
        assertThat(client.committed).isEqualTo(FAST_CALLS + 1);
    }

    @Test
    void a_revocation_waits_for_a_call_only_while_the_poll_interval_allows() {
        maxPollInterval = Duration.ofMillis(600);
        start(this::apply);
        until(() -> calls.get() > FAST_CALLS);

        Semaphore revoked = new Semaphore(0);
        client.schedulePollTask(() -> {
            client.rebalance(List.of());
            revoked.release();
        });
        await().atMost(Duration.ofSeconds(9)).until(revoked::tryAcquire);

        assertThat(calls).hasValue(FAST_CALLS + 1);
        assertThat(client.committed).isEqualTo(FAST_CALLS);
    }

    @Test
    void no_call_starts_while_the_group_may_have_expelled_the_consumer() {
        sessionTimeout = Duration.ofMillis(300);
        start(this::apply);
        until(() -> calls.get() > FAST_CALLS);

        client.disconnected = true;
        assertNoCallFor(sessionTimeout);
        mayReturn.release(RECORDS);
        assertNoCallFor(sessionTimeout);

        client.disconnected = false;
        until(() -> client.committed == RECORDS);
        assertThat(calls).hasValue(RECORDS);
    }

    @Test
    void the_timeout_bounds_one_call_and_not_their_sum() {
        // The slow calls take four seconds together, and the timeout leaves each of them room for a stalled thread.
        settings = settings.handlerTimeout(Duration.ofSeconds(3));
        start(event -> {
            calls.incrementAndGet();
            Thread.sleep(event.version() > RECORDS - 80 ? 50 : 0); // simulated work
            return Outcome.applied();
        });

        until(() -> client.committed == RECORDS);
        assertThat(calls).hasValue(RECORDS);
    }

    @Test
    void batches_start_small_and_grow() {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        start(new Projection() {
            @Override
            public Outcome apply(Event event) {
                throw new UnsupportedOperationException("the runner calls the batch method");
            }

            @Override
            public List<Outcome> apply(List<Event> batch) {
                sizes.add(batch.size());
                return Collections.nCopies(batch.size(), Outcome.applied());
            }
        });

        until(() -> client.committed == RECORDS);
        assertThat(sizes).containsExactly(16, 32, 64, 88);
    }

    private Outcome apply(Event event) throws InterruptedException {
        calls.incrementAndGet();
        mayReturn.acquire();
        return Outcome.applied();
    }

    private void assertNoCallFor(Duration time) {
        await().during(time).atMost(Duration.ofSeconds(30)).until(() -> calls.get() == FAST_CALLS + 1);
    }

    private void start(Projection projection) {
        client.updateBeginningOffsets(Map.of(PARTITION, 0L));
        client.schedulePollTask(() -> {
            client.rebalance(List.of(PARTITION));
            for (int offset = 0; offset < RECORDS; offset++) {
                ProducerRecord<byte[], byte[]> sent =
                        TestRecords.record("assets", 0, TestRecords.event("a", offset + 1));
                ConsumerRecord<byte[], byte[]> record =
                        new ConsumerRecord<>("assets", 0, offset, sent.key(), sent.value());
                sent.headers().forEach(record.headers()::add);
                client.addRecord(record);
            }
        });
        List<String> topics = List.of("assets");
        loop = new PollLoop(
                () -> client,
                new PollLoop.Source(topics, true, Duration.ofMinutes(1), sessionTimeout, maxPollInterval),
                // Without an address, the monitor connects to nothing.
                new BrokerMonitor(Map.of(), "search", topics, Duration.ofMinutes(1)),
                new PartitionWorker.Context("search", () -> projection, KafkaRecords::decode, settings, null, false));
        loop.start();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(5))
                .until(condition);
    }
}
