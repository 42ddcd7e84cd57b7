// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Old records go while everything else runs. */
@FanoutTest
@Tag("long")
class RemovalTest {

    private static final int APPENDERS = 4;
    private static final int APPENDS = 150;
    private static final String QUEUE = "reviews";
    private static final int INSTANCES = 3;
    private static final String DELIVERED = "select count(*) from fanout.queue_delivered";
    private static final String WAITING =
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
    private static final String SLOW_ATTACHING = """
            create function held() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock(1); return null; end';
            create constraint trigger held after insert on fanout.attachment deferrable initially deferred
                for each row execute function held()""";

    private final TestDatabase database;

    RemovalTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    /** Guards against this failure: deadlocks between clean-up and work under load. A queue's ledger goes with the log, while its lines are filled and worked off. */
    @Test
    void removal_under_full_load_causes_no_deadlock_and_nobody_waits_for_a_lock_of_its() throws Exception {
        Diary diary = new Diary();
        LongAdder worked = new LongAdder();
        var threads = Executors.newFixedThreadPool(APPENDERS + 1);
        try (HikariDataSource pool = database.pool(APPENDERS + 8);
                Fanout<Connection> fanout = withQueue(pool, diary, worked);
                HikariDataSource own = janitorsPool();
                PostgresStore janitors = PostgresStore.of(own)) {
            Engines.append(fanout, "asset-0");
            diary.awaitSize(1);
            List<Future<?>> load = new ArrayList<>();
            for (int n = 0; n < APPENDERS; n++) {
                load.add(threads.submit(() -> {
                    for (int i = 1; i <= APPENDS; i++) {
                        Engines.append(fanout, "asset-" + i % 10);
                    }
                }));
            }
            AtomicBoolean over = new AtomicBoolean();
            Future<Long> waiters = threads.submit(() -> {
                long seen = 0;
                while (!over.get()) {
                    seen += waitingForJanitor();
                }
                return seen;
            });
            Lease lease = steal(janitors);
            long removed = 0;
            while (!load.stream().allMatch(Future::isDone)) {
                removed += removeAll(Storage.of(janitors).retention(), lease, at(janitors), 50);
            }
            over.set(true);
            for (Future<?> each : load) {
                each.get();
            }
            int all = 1 + APPENDERS * APPENDS;
            await().atMost(Engines.PATIENCE)
                    .until(() -> diary.size() + child(fanout, Engines.CHILD).lost() == all);
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            await().atMost(Engines.PATIENCE)
                    .until(() ->
                            worked.sum() == INSTANCES * child(fanout, QUEUE).applied());

            assertThat(removed).isPositive();
            assertThat(worked.sum()).isPositive();
            assertThat(waiters.get()).as("sessions that waited for the janitor").isZero();
            assertThat(database.number("select deadlocks from pg_stat_database where datname = current_database()"))
                    .isZero();
        } finally {
            threads.shutdownNow();
        }
    }

    /** The search, and a queue whose instances all want everything. */
    private static Fanout<Connection> withQueue(HikariDataSource pool, Diary diary, LongAdder worked) {
        Fanout<Connection> fanout = Engines.on(pool)
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM).projection(diary).fromBeginning())
                .child(QUEUE, child -> child.of(Engines.STREAM).queue().fromBeginning())
                .build();
        Queue queue = fanout.queue(QUEUE);
        queue.register(IntStream.range(0, INSTANCES)
                .mapToObj(i -> InstanceSpec.of("reviewer-" + i).inFlight(100))
                .toList());
        fanout.start();
        queue.consume(ConsumerSpec.of(item -> {
                    worked.increment();
                    return Outcome.applied();
                })
                .concurrency(4));
        return fanout;
    }

    /** Its locks last as long as its transaction: one that stands still for ever holds up nobody. */
    @Test
    void a_removal_that_stands_still_in_its_transaction_holds_up_no_append_no_relay_and_no_cursor() throws Exception {
        Diary diary = new Diary();
        var threads = Executors.newSingleThreadExecutor();
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Engines.started(pool, diary);
                HikariDataSource own = janitorsPool();
                PostgresStore janitors = PostgresStore.of(own);
                Connection holder = database.connect()) {
            for (int i = 0; i < 20; i++) {
                Engines.append(fanout, "asset-" + i % 10);
            }
            diary.awaitSize(20);
            holder.setAutoCommit(false);
            try (Statement lock = holder.createStatement()) {
                lock.execute("select from fanout.log where position = 10 for update");
            }
            Lease lease = steal(janitors);
            StreamPartition at = at(janitors);
            Future<Long> removal =
                    threads.submit(() -> removeAll(Storage.of(janitors).retention(), lease, at, 1_000));
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from pg_stat_activity"
                                    + " where application_name = 'janitor' and wait_event_type = 'Lock'")
                            == 1);

            for (int i = 0; i < 50; i++) {
                Engines.append(fanout, "asset-" + i % 10);
            }
            diary.awaitSize(70);
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            assertThat(waitingForJanitor()).isZero();
            assertThat(removal.isDone()).isFalse();

            holder.rollback();
            assertThat(removal.get()).isPositive();
        } finally {
            threads.shutdownNow();
        }
        diary.assertToldOnceInOrder();
    }

    /** It begins at records that are gone by then, and may find them in memory: its instances would get them twice. */
    @Test
    void what_instances_have_got_is_not_forgotten_while_their_queue_is_being_attached_again() throws Exception {
        try (HikariDataSource pool = database.pool(8);
                HikariDataSource own = janitorsPool();
                PostgresStore janitors = PostgresStore.of(own);
                Connection holder = database.connect();
                Statement hold = holder.createStatement()) {
            LongAdder worked = new LongAdder();
            try (Fanout<Connection> fanout = withQueue(pool, new Diary(), worked)) {
                IntStream.range(0, 10).forEach(i -> Engines.append(fanout, "asset-" + i));
                await().atMost(Engines.PATIENCE).until(() -> worked.sum() == 10 * INSTANCES);
                fanout.children().detach(QUEUE);
            }
            long known = database.number(DELIVERED);
            Lease lease = steal(janitors);
            StreamPartition at = at(janitors);
            database.execute(SLOW_ATTACHING);
            hold.execute("select pg_advisory_lock(1)");
            try (Fanout<Connection> admin = Engines.on(pool)
                    .child(QUEUE, child -> child.of(Engines.STREAM).queue().fromBeginning())
                    .build()) {
                Future<?> attach =
                        CompletableFuture.runAsync(() -> admin.children().attach(QUEUE), Engines.ASIDE);
                await().atMost(Engines.PATIENCE).until(() -> database.number(WAITING) == 1);
                Future<Long> removal = CompletableFuture.supplyAsync(
                        () -> removeInTwoSteps(Storage.of(janitors).retention(), lease, at), Engines.ASIDE);
                await().atMost(Engines.PATIENCE).until(() -> removal.isDone() || database.number(WAITING) == 2);
                hold.execute("select pg_advisory_unlock(1)");
                attach.get();

                assertThat(removal.get())
                        .as("the new attachment holds its records")
                        .isZero();
            }
            assertThat(database.number(DELIVERED)).isPositive().isEqualTo(known);
        }
    }

    private long waitingForJanitor() {
        return database.number("""
                select count(*)
                  from pg_stat_activity a, unnest(pg_blocking_pids(a.pid)) by
                  join pg_stat_activity j on j.pid = by
                 where j.application_name = 'janitor'""");
    }

    private HikariDataSource janitorsPool() {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(database.jdbcUrl());
        config.setUsername(database.user());
        config.setPassword(database.password());
        config.setMaximumPoolSize(2);
        config.addDataSourceProperty("ApplicationName", "janitor");
        return new HikariDataSource(config);
    }

    /** Guards against this failure: the hole between where a cursor stood and what it read next was skipped silently. */
    @Test
    void records_removed_between_two_reads_of_a_cursor_are_counted_one_by_one() throws Exception {
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        Diary diary = new Diary();
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> appender = Engines.on(pool).build();
                PostgresStore janitors = PostgresStore.of(pool)) {
            try (Fanout<Connection> relay = Engines.started(pool, event -> Outcome.applied())) {
                for (int i = 0; i < 30; i++) {
                    Engines.append(appender, "asset-" + i);
                }
                await().atMost(Engines.PATIENCE).until(() -> relay.status().isDrained());
                relay.children().detach(Engines.CHILD);
            }
            Projection blocking = event -> {
                if (reached.getCount() > 0) {
                    reached.countDown();
                    release.await();
                }
                return diary.apply(event);
            };
            try (Fanout<Connection> fanout = Engines.on(pool)
                    .settings(Engines.BRISK.slabRecords(10))
                    .child(
                            Engines.CHILD,
                            child -> child.of(Engines.STREAM)
                                    .projection(blocking)
                                    .fromBeginning()
                                    .dropBehind())
                    .build()) {
                fanout.start();
                fanout.children().attach(Engines.CHILD);
                reached.await();
                removeAll(Storage.of(janitors).retention(), steal(janitors), at(janitors), 100);
                release.countDown();
                await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());

                Status.Child child = fanout.status().children().get(0);
                assertThat(child.lost()).isPositive();
                assertThat(child.applied() + child.lost()).isEqualTo(30);
                assertThat(diary.size()).isEqualTo((int) child.applied());
                assertThat(child.needsRebuild()).isTrue();
            }
        }
    }

    private static Status.Child child(Fanout<Connection> fanout, String name) {
        return fanout.status().children().stream()
                .filter(child -> child.child().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static long removeAll(Retention retention, Lease lease, StreamPartition at, int limit) {
        Retention.Batch batch = retention.remove(lease, at, 0, retention.now().plus(Duration.ofHours(1)), limit);
        return batch.records();
    }

    /** The second prunes what the first has removed. */
    private static long removeInTwoSteps(Retention retention, Lease lease, StreamPartition at) {
        long removed = removeAll(retention, lease, at, 100);
        retention.remove(lease, at, removed, retention.now(), 100);
        return removed;
    }

    /** A resource of its own, so that the engine's own janitor is not in the way. */
    private static Lease steal(PostgresStore store) {
        Storage.of(store).lifecycle().open(new Declaration(List.of(), List.of(), Shop.CODEC, Settings.defaults()));
        long node = Storage.of(store).leases().join("janitor", Duration.ofSeconds(10), Set.of());
        return Storage.of(store).leases().take("retention-of-the-test", 0, node).orElseThrow();
    }

    private static StreamPartition at(PostgresStore store) {
        Survey survey = Storage.of(store).leases().survey();
        return survey.heads().keySet().iterator().next();
    }
}
