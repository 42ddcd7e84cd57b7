// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.internal.handler.SharedTransaction;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.DeliveryTransaction;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a serial delivery waits for that of another process. Each store stands for one process. */
@FanoutTest
@Tag("long")
class SerialDeliveryTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final TestDatabase database;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final List<Future<Boolean>> waiters = new CopyOnWriteArrayList<>();
    private final List<String> lockTimeouts = new CopyOnWriteArrayList<>();
    private final AtomicInteger attempts = new AtomicInteger();

    SerialDeliveryTest(TestDatabase database) {
        this.database = database;
    }

    @AfterEach
    void close() throws Exception {
        threads.shutdownNow();
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    @Test
    void a_long_wait_is_no_conflict_and_no_timeout() throws Exception {
        assertWaits(urlWith("socketTimeout=1"), "0");
    }

    @Test
    void a_wait_outlasts_the_timeouts_of_the_session_and_keeps_them() throws Exception {
        assertWaits(urlWith("options=-c%20lock_timeout=90%20-c%20statement_timeout=350"), "90ms");
    }

    @Test
    void deliveries_take_turns_through_a_transaction_pooler() throws Exception {
        PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction");
        opened.push(bouncer);
        assertWaits(bouncer.jdbcUrl() + "&prepareThreshold=0", "0");
    }

    @Test
    void a_stopping_worker_ends_its_wait_and_another_child_does_not_wait() throws Exception {
        Cursors<Connection> holder = process(database.jdbcUrl());
        Cursors<Connection> other = process(database.jdbcUrl());
        holder.advance(
                "count",
                serial(
                        tx -> {
                            submit(other, "count", () -> attempts.incrementAndGet() == 1);
                            joinWaiters();
                            assertThat(lockTimeouts).isEmpty();
                            submit(other, "sum", () -> true);
                            joinWaiters();
                            return null;
                        },
                        () -> true));
        assertThat(lockTimeouts).hasSize(1);
    }

    private String urlWith(String parameter) {
        return database.jdbcUrl() + (database.jdbcUrl().contains("?") ? "&" : "?") + parameter;
    }

    private void assertWaits(String url, String lockTimeout) throws Exception {
        Cursors<Connection> holder = process(database.jdbcUrl());
        Cursors<Connection> other = process(url);
        holder.advance(
                "count",
                serial(
                        tx -> {
                            SharedTransaction shared = (SharedTransaction) tx;
                            shared.mayAddEvent();
                            for (int partition = 0; partition < 3; partition++) {
                                submit(other, "count", () -> attempts.incrementAndGet() > 0);
                            }
                            await().atMost(TIMEOUT).until(() -> {
                                assertThat(database.number("select count(*) from pg_stat_activity"
                                                + " where datname = current_database() and wait_event = 'advisory'"))
                                        .isLessThan(2);
                                return attempts.get() > 4 || !lockTimeouts.isEmpty();
                            });
                            assertThat(shared.hasConflict()).isFalse();
                            assertThat(lockTimeouts).isEmpty();
                            return null;
                        },
                        () -> true));
        joinWaiters();
        assertThat(lockTimeouts).containsExactly(lockTimeout, lockTimeout, lockTimeout);
    }

    private void submit(Cursors<Connection> process, String child, BooleanSupplier mayStart) {
        Cursors.Delivery<Connection> delivery = tx -> {
            try (Statement statement = tx.createStatement();
                    ResultSet row = statement.executeQuery("show lock_timeout")) {
                row.next();
                lockTimeouts.add(row.getString(1));
            }
            return null;
        };
        waiters.add(threads.submit(() -> process.advance(child, serial(delivery, mayStart))));
    }

    private void joinWaiters() throws Exception {
        for (Future<Boolean> waiter : waiters) {
            waiter.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private Cursors<Connection> process(String url) {
        HikariDataSource pool = new HikariDataSource();
        opened.push(pool);
        pool.setJdbcUrl(url);
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMinimumIdle(1);
        PostgresStore store = PostgresStore.of(pool);
        opened.push(Fanout.builder(store).stream("orders", stream -> stream.entities("order"))
                .build());
        return Storage.of(store).cursors();
    }

    private static Cursors.Delivery<Connection> serial(Cursors.Delivery<Connection> work, BooleanSupplier mayStart) {
        return new DeliveryTransaction<>(work, null, true, mayStart, null);
    }
}
