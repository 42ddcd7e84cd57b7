// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A job that outlasts a shutdown counts no failure, unless it has ended the process itself. One expired lease would make it dead. */
@FanoutTest
@Tag("long")
class DeployDuringJobTest {

    private static final Duration LONG_LEASE = Duration.ofHours(1);

    private final TestDatabase database;
    private final CompletableFuture<Outcome> hanging = new CompletableFuture<>();

    DeployDuringJobTest(TestDatabase database) {
        this.database = database;
    }

    /** Runs a job that ends its process. */
    public static void main(String[] arguments) throws InterruptedException {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(arguments[0]);
        source.setUser(arguments[1]);
        source.setPassword(arguments[2]);
        Fanout<Connection> fanout = start(source);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> fanout.close(Duration.ofMillis(100))));
        consume(fanout, Duration.ofSeconds(3), _ -> {
            if (arguments[3].equals("halt")) {
                Runtime.getRuntime().halt(7);
            }
            System.exit(7);
            return Outcome.applied();
        });
        Thread.currentThread().join();
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @AfterEach
    void endCalls() {
        hanging.complete(Outcome.applied());
    }

    @Test
    void a_job_that_six_deploys_interrupt_is_due_at_once_each_time_and_then_succeeds() {
        enqueue(1);
        for (int deploy = 0; deploy < 6; deploy++) {
            deployDuring(LONG_LEASE, _ -> hanging.get());
        }

        assertThat(drain()).containsExactly(1L);
    }

    @Test
    @Tag("core")
    void a_job_that_returns_early_at_the_interrupt_runs_again() {
        enqueue(1);
        deployDuring(LONG_LEASE, _ -> {
            try {
                return hanging.get();
            } catch (InterruptedException _) {
                return Outcome.applied();
            }
        });

        assertThat(drain()).containsExactly(1L);
    }

    @Test
    void a_job_whose_helper_thread_gives_up_at_the_interrupt_runs_again() {
        enqueue(1);
        deployDuring(LONG_LEASE, _ -> {
            Thread job = Thread.currentThread();
            Thread helper = Thread.ofPlatform().start(() -> {
                while (!job.isInterrupted()) {
                    LockSupport.parkNanos(1_000_000);
                }
            });
            while (helper.isAlive()) { // join would clear the flag
                LockSupport.parkNanos(1_000_000);
            }
            return Outcome.applied();
        });

        assertThat(drain()).containsExactly(1L);
    }

    @Test
    void a_job_that_ignores_the_interrupt_runs_again_and_so_do_the_items_behind_it() {
        enqueue(3);
        for (int deploy = 0; deploy < 2; deploy++) {
            deployDuring(Duration.ofSeconds(3), _ -> hanging.join());
        }

        assertThat(drain()).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_call_that_still_runs_holds_back_its_entity_for_one_lease(boolean isRetry) {
        enqueue(2);
        deployDuring(LONG_LEASE, isRetry, _ -> hanging.join());

        try (Fanout<Connection> next = start(database.dataSource())) {
            List<String> handled = new CopyOnWriteArrayList<>();
            consume(next, LONG_LEASE, item -> {
                handled.add(item.event().entity().id());
                return Outcome.applied();
            });
            Engines.append(next, "other");
            await().atMost(PATIENCE).until(() -> handled.contains("other"));
            assertThat(handled).containsExactly("other");
        }
        assertThat(database.number("select count(*) from fanout.queue_held where version = 1 and state = 'IN_FLIGHT'"
                        + " and failures = 0 and due_at between now() + interval '55 min' and now() + interval '1 h'"))
                .isOne();
    }

    @Test
    void a_call_that_still_runs_keeps_its_place_and_the_items_behind_it_take_none() {
        enqueue(3);
        deployDuring(LONG_LEASE, _ -> hanging.join());

        try (Fanout<Connection> next = start(database.dataSource())) {
            for (int i = 0; i < 8; i++) {
                Engines.append(next, "other-" + i);
            }
            await().atMost(PATIENCE).until(() -> items(next) == 11);

            assertThat(next.queue("jobs").claim(100, LONG_LEASE)).hasSize(7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"exit", "halt"})
    void a_job_that_ends_its_process_is_given_up(String how) throws Exception {
        enqueue(1);
        try (ChildJvm replica = ChildJvm.running(DeployDuringJobTest.class)
                .arguments(database.jdbcUrl(), database.user(), String.valueOf(database.password()), how)
                .start()) {
            assertThat(replica.awaitExit(PATIENCE)).isEqualTo(7);
        }

        try (Fanout<Connection> next = start(database.dataSource())) {
            consume(next, LONG_LEASE, _ -> Outcome.applied());
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(next.queue("jobs").allDead(10))
                            .extracting(Queue.Dead::cause)
                            .containsExactly("its lease was over"));
        }
    }

    private void enqueue(int events) {
        try (Fanout<Connection> fanout = start(database.dataSource())) {
            for (int i = 0; i < events; i++) {
                Engines.append(fanout, "export");
            }
            await().atMost(PATIENCE).until(() -> items(fanout) == events);
        }
    }

    private void deployDuring(Duration lease, ConsumerSpec.Handler job) {
        deployDuring(lease, false, job);
    }

    private void deployDuring(Duration lease, boolean failsFirst, ConsumerSpec.Handler job) {
        AtomicInteger calls = new AtomicInteger();
        try (Fanout<Connection> fanout = start(database.dataSource())) {
            consume(fanout, lease, item -> {
                if (failsFirst && item.attempt() == 1) {
                    throw new IllegalStateException("the first attempt fails");
                }
                calls.incrementAndGet();
                return job.handle(item);
            });
            await().atMost(PATIENCE).until(() -> calls.get() > 0);
            assertThat(fanout.close(Duration.ofMillis(100))).isFalse();
        }
    }

    /** Lets every job succeed, and returns the versions in the order of their calls. */
    private List<Long> drain() {
        List<Long> versions = new CopyOnWriteArrayList<>();
        try (Fanout<Connection> fanout = start(database.dataSource())) {
            consume(fanout, LONG_LEASE, item -> {
                versions.add(item.event().version());
                return Outcome.applied();
            });
            await().atMost(PATIENCE).until(() -> items(fanout) == 0);
            assertThat(fanout.queue("jobs").allDead(10)).isEmpty();
        }
        return versions;
    }

    private static Fanout<Connection> start(DataSource source) {
        Fanout<Connection> fanout = Engines.on(source)
                .settings(Engines.BRISK.attempts(1))
                .child("jobs", child -> child.of(Engines.STREAM).queue())
                .build();
        fanout.queue("jobs").register(InstanceSpec.of("all").inFlight(8));
        fanout.start();
        return fanout;
    }

    private static void consume(Fanout<Connection> fanout, Duration lease, ConsumerSpec.Handler job) {
        fanout.queue("jobs")
                .consume(ConsumerSpec.of(job).concurrency(8).lease(lease).instance("all"));
    }

    private static long items(Fanout<Connection> fanout) {
        return fanout.inspect().queues().getFirst().items();
    }
}
