// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.WakeMode;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.CancelDroppingSockets;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests which lock waits roll a shared transaction back. Each handler updates the row of its own name for every event, and
 * runs its step once, in a transaction that already holds an earlier event.
 */
@FanoutTest
@Tag("long")
@Tag("timing")
class LockWaitsTest {

    private static final int ORDERS = 40;
    private static final String DEADLOCK_WARNING = "may end a deadlock by failing a request";

    private final TestDatabase database;
    private final AtomicInteger calls = new AtomicInteger();
    private final Queue<String> conflicts = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<Future<?>> requests = new ConcurrentLinkedQueue<>();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private Settings settings = Settings.defaults();

    private interface Step {
        void run(Connection tx) throws Exception;
    }

    LockWaitsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        database.reset();
        database.execute("create table handled (child text, tx bigint default txid_current());"
                + " create table stock as select unnest(array['mail', 'totals', 'other']) as id, 0 as n");
    }

    @AfterEach
    void close() throws Exception {
        threads.shutdownNow();
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void a_delivery_that_waits_for_another_handlers_slow_call_repeats_no_call() throws Exception {
        CountDownLatch calling = new CountDownLatch(1);
        Step callPartner = tx -> {
            calling.countDown();
            awaitLockWait(900);
        };
        Step updateSameRow = tx -> {
            calling.await();
            update(tx, "mail");
        };

        deliver(store(), Map.of("mail", callPartner, "totals", updateSameRow));

        assertThat(conflicts).isEmpty();
        assertThat(calls).hasValue(2 * ORDERS);
    }

    @Test
    void a_delivery_that_waits_for_a_job_repeats_no_call_and_keeps_sharing() throws Exception {
        deliver(store(), Map.of("mail", tx -> {
            startRequest(database::connect, job -> awaitLockWait(1000));
            update(tx, "other");
        }));

        assertThat(conflicts).isEmpty();
        assertThat(calls).hasValue(ORDERS);
        assertThat(database.number("select count(distinct tx) from handled")).isLessThan(ORDERS / 2);
    }

    @Test
    void a_request_that_queues_behind_the_delivery_for_the_row_of_a_job_repeats_no_call() throws Exception {
        deliver(store(), Map.of("mail", tx -> {
            startRequest(database::connect, job -> {
                awaitLockWait(0);
                requests.add(threads.submit(() -> database.execute("update stock set n = n + 1 where id = 'other'")));
                awaitLockWait(1000);
            });
            update(tx, "other");
        }));

        assertThat(conflicts).isEmpty();
    }

    @Test
    void a_deadlock_between_two_deliveries_fails_neither() throws Exception {
        CountDownLatch mailShared = new CountDownLatch(1);
        Step updateTotals = tx -> {
            mailShared.countDown();
            awaitLockWait(0);
            update(tx, "totals");
        };

        deliverBeside(updateTotals, (event, tx) -> {
            mailShared.await();
            update(tx, "totals");
            update(tx, "mail");
            return Outcome.applied();
        });

        assertThat(conflicts).containsExactly("mail");
    }

    @Test
    void a_second_connection_that_waits_behind_another_delivery_is_released() throws Exception {
        CountDownLatch mailShared = new CountDownLatch(1);
        Step secondConnection = tx -> {
            mailShared.countDown();
            awaitLockWait(0);
            try (Connection second = database.connect()) {
                update(second, "totals");
            }
        };

        deliverBeside(secondConnection, (event, tx) -> {
            mailShared.await();
            update(tx, "totals");
            update(tx, "mail");
            return Outcome.applied();
        });

        assertThat(conflicts).containsExactly("mail");
    }

    @Test
    void two_deliveries_that_deadlock_through_a_monitor_end_long_before_their_timeout() throws Exception {
        settings = settings.handlerTimeout(Duration.ofHours(1));
        Object monitor = new Object();
        CountDownLatch mailShared = new CountDownLatch(1);
        Step enterMonitor = tx -> {
            mailShared.countDown();
            awaitLockWait(0);
            synchronized (monitor) {
                update(tx, "mail");
            }
        };

        deliverBeside(enterMonitor, (event, tx) -> {
            mailShared.await();
            synchronized (monitor) {
                update(tx, "mail");
            }
            return Outcome.applied();
        });

        assertThat(conflicts).containsExactly("mail");
    }

    @Test
    void two_deliveries_that_deadlock_through_a_latch_end_before_their_timeout() throws Exception {
        settings = settings.handlerTimeout(Duration.ofSeconds(3));
        CountDownLatch mailShared = new CountDownLatch(1);
        CountDownLatch updated = new CountDownLatch(1);
        Step awaitUpdate = tx -> {
            mailShared.countDown();
            updated.await();
        };

        deliverBeside(awaitUpdate, (event, tx) -> {
            mailShared.await();
            update(tx, "mail");
            updated.countDown();
            return Outcome.applied();
        });

        assertThat(conflicts).containsExactly("mail");
    }

    @Test
    void a_deadlock_with_a_request_fails_no_request() throws Exception {
        deliverIntoDeadlock(store(), database::connect);
    }

    @Test
    void a_deadlock_fails_no_request_if_cancel_requests_are_dropped() throws Exception {
        HikariDataSource pool = pool(database.jdbcUrl());
        pool.addDataSourceProperty("socketFactory", CancelDroppingSockets.class.getName());

        deliverIntoDeadlock(PostgresStore.of(pool), pool::getConnection);
    }

    /** After SET ROLE, a session may not signal the sessions of its own login. */
    @Test
    void a_deadlock_fails_no_request_if_the_server_refuses_pg_cancel_backend() throws Exception {
        migrate();
        String role = database.name() + "_member";
        database.execute("create role " + role + " in role " + database.user());
        opened.push(() -> database.execute("drop role " + role));
        HikariDataSource pool = pool(database.jdbcUrl());
        pool.setConnectionInitSql("set role " + role);

        deliverIntoDeadlock(PostgresStore.of(pool), pool::getConnection);
    }

    @Test
    void a_deadlock_that_fills_a_pooler_fails_no_request_with_a_direct_data_source() throws Exception {
        HikariDataSource pool = poolBehindPgBouncer(2);
        try (Warnings log = new Warnings()) {
            deliverIntoDeadlock(
                    PostgresStore.builder(pool).direct(database.dataSource()).build(), pool::getConnection);

            assertThat(log.ofAnyLevel()).doesNotContain(DEADLOCK_WARNING);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = WakeMode.class,
            names = {"ADAPTIVE", "NEVER"})
    void behind_a_pooler_without_a_direct_data_source_the_start_warns_of_deadlocks(WakeMode mode) throws Exception {
        settings = settings.wakeMode(mode);
        PostgresStore store = PostgresStore.of(poolBehindPgBouncer(6));
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout =
                        engine(store, Map.of("mail", tx -> {})).build()) {
            fanout.start();

            await().atMost(Duration.ofSeconds(10))
                    .untilAsserted(() -> assertThat(log.lines())
                            .filteredOn(line -> line.contains(DEADLOCK_WARNING))
                            .singleElement()
                            .asString()
                            .contains("direct(..)"));
        }
    }

    /** The handler locks "mail" and then "other", and the request locks them in the opposite order and waits first. */
    private void deliverIntoDeadlock(PostgresStore store, Callable<Connection> connections) throws Exception {
        deliver(store, Map.of("mail", tx -> {
            startRequest(connections, request -> update(request, "mail"));
            awaitLockWait(0);
            update(tx, "other");
        }));

        assertThat(conflicts).containsExactly("mail");
        assertThat(database.number("select n from stock where id = 'other'")).isOne();
    }

    /** Returns once a transaction has locked the row "other". Another thread runs the rest of it. */
    private void startRequest(Callable<Connection> connections, Step rest) throws Exception {
        Connection request = connections.call();
        request.setAutoCommit(false);
        update(request, "other");
        requests.add(threads.submit(() -> {
            try (request) {
                rest.run(request);
                request.commit();
            }
            return null;
        }));
    }

    /** Returns once a session has waited that long for a lock, or after a rollback, which ends the wait. */
    private void awaitLockWait(int millis) throws SQLException {
        try (Connection observer = database.connect()) {
            String waits = "select from pg_locks l join pg_stat_activity a using (pid)"
                    + " where a.datname = current_database() and l.waitstart <= clock_timestamp() - interval '%d ms'";
            await().atMost(Engines.PATIENCE)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> exists(observer, waits.formatted(0)));
            await().atMost(Engines.PATIENCE)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> exists(observer, waits.formatted(millis)) || !exists(observer, waits.formatted(0)));
        }
    }

    private void deliver(PostgresStore store, Map<String, Step> handlers) throws Exception {
        run(engine(store, handlers));
        assertThat(database.number("select count(*) from handled")).isEqualTo((long) handlers.size() * ORDERS);
    }

    /** Adds a handler with a transaction per event, which fanout never rolls back. */
    private void deliverBeside(Step mail, TransactionalProjection<Connection> totals) throws Exception {
        run(engine(store(), Map.of("mail", mail))
                .child(
                        "totals",
                        child -> child.of("orders").transactional(totals).transactionPerEvent()));
    }

    private void run(FanoutBuilder<Connection> engine) throws Exception {
        try (Fanout<Connection> fanout = engine.build()) {
            List<Append> orders = IntStream.range(0, ORDERS)
                    .mapToObj(order -> Append.to("order", "o" + order).event("placed", order))
                    .toList();
            fanout.inTransaction(tx -> fanout.append(tx, orders));
            fanout.start();
            Drained.await(fanout, Engines.PATIENCE);
        }
        for (Future<?> request : requests) {
            request.get();
        }
        assertThat(failures).isEmpty();
    }

    private FanoutBuilder<Connection> engine(PostgresStore store, Map<String, Step> handlers) {
        FanoutBuilder<Connection> engine = Fanout.builder(store)
                .settings(settings)
                .listener(new FanoutListener() {
                    @Override
                    public void conflicted(String child, int partition) {
                        conflicts.add(child);
                    }

                    @Override
                    public void failed(String child, int partition, int attempts, Throwable cause, Duration pause) {
                        failures.add(cause);
                    }
                })
                .stream("orders", stream -> stream.entities("order").partitions(1));
        handlers.forEach((name, step) ->
                engine.child(name, child -> child.of("orders").transactional(handler(name, step))));
        return engine;
    }

    private TransactionalProjection<Connection> handler(String name, Step step) {
        AtomicBoolean done = new AtomicBoolean();
        return (event, tx) -> {
            calls.incrementAndGet();
            if (exists(tx, "select from handled where tx = txid_current()") && !done.getAndSet(true)) {
                step.run(tx);
            }
            update(tx, name);
            execute(tx, "insert into handled values ('" + name + "')");
            return Outcome.applied();
        };
    }

    private void migrate() {
        engine(PostgresStore.of(database.dataSource()), Map.of()).build().close();
    }

    private PostgresStore store() {
        return PostgresStore.of(pool(database.jdbcUrl()));
    }

    private HikariDataSource poolBehindPgBouncer(int sessions) throws Exception {
        migrate();
        PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction", "default_pool_size = " + sessions);
        opened.push(bouncer);
        return pool(bouncer.jdbcUrl() + "&prepareThreshold=0");
    }

    private HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        opened.push(pool);
        pool.setJdbcUrl(url);
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMinimumIdle(0);
        return pool;
    }

    private static void update(Connection connection, String row) throws SQLException {
        execute(connection, "update stock set n = n + 1 where id = '" + row + "'");
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static boolean exists(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next();
        }
    }
}
