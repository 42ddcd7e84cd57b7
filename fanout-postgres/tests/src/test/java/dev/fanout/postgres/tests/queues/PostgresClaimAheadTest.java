// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.postgres.tests.kit.CallLog;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the calls, claims, round trips and bytes of consumers that claim ahead. The simulator checks the rules that involve time. */
@FanoutTest
@Tag("long")
class PostgresClaimAheadTest {

    private static final String QUEUE = "jobs";
    private static final String INSTANCE = "worker";
    private static final int THREADS = 4;
    private static final int AHEAD = 5 * THREADS;
    private static final int BUDGET = 8 << 20;
    private static final Settings SETTINGS = Settings.defaults().attempts(2).memoryBytes(BUDGET);

    private final TestDatabase database;
    private final ClaimCounter claims = new ClaimCounter();
    private final ConcurrentLinkedQueue<Queue.Item> handled = new ConcurrentLinkedQueue<>();
    private HikariDataSource pool;
    private Fanout<Connection> fanout;
    private Queue queue;

    /** Consumes until a claim is ahead of its threads, and then waits to be killed. */
    static final class Victim {
        static final Duration LEASE = Duration.ofSeconds(4);

        private Victim() {}

        public static void main(String[] arguments) throws IOException {
            ClaimCounter claims = new ClaimCounter(size -> {
                if (size > AHEAD) {
                    OwnProcess.standStill(size + " items");
                }
            });
            try (HikariDataSource pool = OwnProcess.pool(arguments, 2);
                    Fanout<Connection> fanout = engine(pool, claims)) {
                fanout.queue(QUEUE).consume(consumer(_ -> Outcome.applied()).lease(LEASE));
                System.out.println("told to stop: " + System.in.read());
            }
        }
    }

    PostgresClaimAheadTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        database.reset();
        pool = database.pool(12);
        fanout = engine(pool, claims);
        fanout.start();
        queue = fanout.queue(QUEUE);
    }

    @AfterEach
    void stop() {
        fanout.close();
        pool.close();
    }

    @Test
    void a_second_process_gets_the_free_places_while_the_first_has_claimed_ahead() throws Exception {
        enqueue(2 * THREADS, 600, i -> job("e" + i, 1));
        CountDownLatch allRunning = new CountDownLatch(2 * THREADS);
        CountDownLatch end = new CountDownLatch(1);
        ConsumerSpec blocking = consumer(item -> {
            if (claims.largest() > AHEAD) {
                allRunning.countDown();
                end.await();
            }
            return record(item);
        });

        try (Fanout<Connection> second = engine(pool, new ClaimCounter())) {
            try {
                queue.consume(blocking);
                await().atMost(PATIENCE).until(() -> allRunning.getCount() == THREADS);
                second.queue(QUEUE).consume(blocking);

                assertThat(allRunning.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
                assertThat(queue.claim(INSTANCE, 100, PATIENCE))
                        .as("a manual claim beside them")
                        .isEmpty();
            } finally {
                end.countDown();
            }
            awaitItems(0);
        }
        assertThat(handled).hasSize(600).allMatch(item -> item.attempt() == 1);
    }

    @ParameterizedTest(name = "a retry waits: {0}")
    @ValueSource(booleans = {false, true})
    void a_backlog_takes_under_one_round_trip_per_ten_jobs(boolean retryWaits) throws Exception {
        int jobs = 3_000;
        enqueue(THREADS, jobs, i -> job("e" + i, 1));
        if (retryWaits) {
            queue.release(queue.claim(INSTANCE, 1, PATIENCE), Duration.ofHours(1));
        }
        CountDownLatch left = new CountDownLatch(retryWaits ? jobs - 1 : jobs);

        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
                HikariDataSource proxied = OwnProcess.pool(new String[] {proxy.jdbcUrl(), database.user()}, 2);
                Fanout<Connection> second = engine(proxied, new ClaimCounter())) {
            assertThat(second.queue(QUEUE).depths(1)).hasSize(1); // opens the store
            long before = proxy.roundTrips();
            second.queue(QUEUE).consume(consumer(_ -> {
                left.countDown();
                return Outcome.applied();
            }));

            assertThat(left.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
            // Claims of inFlight items would take at least 750.
            assertThat(proxy.roundTrips() - before).isLessThan(jobs / 10);
        }
    }

    @ParameterizedTest(name = "inFlight {0}, {1} entities, a retry waits: {2}")
    @CsvSource({"4, 100000, false", "6, 100000, true", "6, 60, false", "8, 200, true"})
    void two_processes_keep_the_limit_and_each_entitys_order(int inFlight, int entities, boolean retryWaits)
            throws Exception {
        CallLog log = CallLog.create(database);
        Random random = new Random(1);
        enqueue(inFlight, 1_000, i -> job(i == 0 ? "first" : "e" + random.nextInt(entities), 1));
        int waiting = retryWaits ? 1 : 0;
        if (retryWaits) {
            queue.release(queue.claim(INSTANCE, 1, PATIENCE), Duration.ofHours(1));
        }

        try (Fanout<Connection> second = engine(pool, claims)) {
            queue.consume(consumer(new CallLog.Recorder(pool, "first")));
            second.queue(QUEUE).consume(consumer(new CallLog.Recorder(pool, "second")));
            awaitItems(waiting);
        }

        assertThat(log.peak()).isLessThanOrEqualTo(inFlight);
        assertThat(log.outOfOrder()).isEmpty();
        assertThat(log.calls()).isEqualTo(1_000 - waiting);
        assertThat(claims.largest()).isGreaterThan(THREADS);
    }

    @Test
    void jobs_that_killed_processes_had_only_claimed_do_not_become_dead_or_fail_the_check_of_attempt()
            throws Exception {
        enqueue(THREADS, 1_000, i -> job("e" + i, 1));

        for (int kills = 0; kills < 3; kills++) {
            try (ChildJvm victim = ChildJvm.running(Victim.class)
                    .options("-Xmx64m", "-XX:+UseSerialGC")
                    .arguments(database.jdbcUrl(), database.user())
                    .start()) {
                victim.awaitLine("in flight \\d+ items", PATIENCE);
                victim.kill();
            }
            // Its remaining leases keep the next process out until they expire.
        }
        queue.consume(consumer(this::record));

        awaitItems(0);
        assertThat(queue.dead(INSTANCE, 10)).isEmpty();
        assertThat(handled).isNotEmpty().allMatch(item -> item.attempt() <= 3);
    }

    @Test
    void graceful_stops_repeat_no_call_and_use_up_no_attempt() throws Exception {
        enqueue(THREADS, 1_500, i -> job("e" + i % 700, 1));

        for (int stops = 0; stops < 3; stops++) {
            ClaimCounter own = new ClaimCounter();
            CountDownLatch isAhead = new CountDownLatch(1);
            CountDownLatch end = new CountDownLatch(1);
            try (Fanout<Connection> leaving = engine(pool, own)) {
                Consumer consumer = leaving.queue(QUEUE).consume(consumer(item -> {
                    if (own.largest() > AHEAD) {
                        isAhead.countDown();
                        end.await();
                    }
                    return record(item);
                }));
                assertThat(isAhead.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
                assertThat(consumer.stop(Duration.ZERO)).isFalse();
                end.countDown();
            }
        }
        queue.consume(consumer(this::record));

        awaitItems(0);
        assertThat(handled).hasSize(1_500).allMatch(item -> item.attempt() == 1);
        assertThat(handled).extracting(item -> item.event().id()).doesNotHaveDuplicates();
    }

    @Test
    void in_flight_limits_manual_claims_however_quickly_they_are_acknowledged() throws Exception {
        enqueue(THREADS, 100, i -> job("e" + i, 1));

        for (int round = 0; round < 10; round++) {
            List<Queue.Item> items = queue.claim(INSTANCE, 100, PATIENCE);

            assertThat(items).hasSize(THREADS);
            assertThat(queue.claim(100, PATIENCE)).isEmpty();
            assertThat(queue.acknowledge(items).complete()).isTrue();
        }
    }

    /** The small events let the claims grow first. The large ones together are three times the budget. */
    @ParameterizedTest(name = "every {0}. event is large, a retry waits: {1}")
    @CsvSource({"1, false", "3, false", "1, true"})
    void a_claim_ahead_loads_no_more_large_events_than_fit_the_budget(int period, boolean retryWaits) throws Exception {
        int size = 256 << 10;
        int jobs = 600 + period * 3 * BUDGET / size;
        enqueue(THREADS, 600, i -> job("small" + i, 1));
        for (int i = 600; i < jobs; i += 24) {
            append(24, i, no -> job("e" + no, no % period == 0 ? size : 1));
        }
        awaitItems(jobs);
        if (retryWaits) {
            queue.release(queue.claim(INSTANCE, 1, PATIENCE), Duration.ofHours(1));
        }
        AtomicInteger calls = new AtomicInteger();
        AtomicBoolean usedAttempt = new AtomicBoolean();

        queue.consume(consumer(item -> {
            calls.incrementAndGet();
            usedAttempt.compareAndSet(false, item.attempt() > 1);
            return Outcome.applied();
        }));

        awaitItems(retryWaits ? 1 : 0);
        assertThat(claims.largest()).isGreaterThan(BUDGET / size);
        // The running calls may still hold events of the previous claim.
        assertThat(claims.mostBytes()).isBetween((long) size, (long) BUDGET - THREADS * size);
        assertThat(calls).hasValue(retryWaits ? jobs - 1 : jobs);
        assertThat(usedAttempt).isFalse();
    }

    private Outcome record(Queue.Item item) {
        handled.add(item);
        return Outcome.applied();
    }

    private void enqueue(int inFlight, int jobs, IntFunction<Append> job) throws Exception {
        queue.register(InstanceSpec.of(INSTANCE).inFlight(inFlight));
        append(jobs, 0, job);
        awaitItems(jobs);
    }

    private void append(int jobs, int first, IntFunction<Append> job) throws Exception {
        List<Append> appends =
                IntStream.range(first, first + jobs).mapToObj(job).toList();
        fanout.inTransaction(tx -> fanout.append(tx, appends));
    }

    /** Dead items do not count. */
    private void awaitItems(int items) {
        await().atMost(PATIENCE).until(() -> queue.depths(1).getFirst().items() == items);
    }

    private static Append job(String entity, int bytes) {
        return Append.to("asset", entity).eventJson("asset.changed", '"' + "x".repeat(bytes) + '"');
    }

    private static ConsumerSpec consumer(ConsumerSpec.Handler handler) {
        return ConsumerSpec.of(handler).instance(INSTANCE).concurrency(THREADS);
    }

    private static Fanout<Connection> engine(DataSource pool, ClaimCounter claims) {
        return Engines.on(claims.store(pool), 1)
                .settings(SETTINGS)
                .child(QUEUE, child -> child.of(Engines.STREAM).queue())
                .build();
    }
}
