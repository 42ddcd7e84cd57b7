// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;

/** The server ends a transaction that is idle for half a lease, but a running node keeps it open for its handler. */
@FanoutTest
@Tag("long")
@Tag("timing")
class IdleTransactionsTest {

    /** The idle limit is 3 s, with a ping every 750 ms, so a ping that is two seconds late still arrives in time. */
    private static final Duration LEASE = Duration.ofSeconds(6);

    private static final Settings SETTINGS = Engines.BRISK.leaseLength(LEASE);
    private static final Duration BEYOND_IDLE_LIMIT = LEASE.dividedBy(2).plusMillis(500);

    private final TestDatabase database;

    IdleTransactionsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    @Test
    void a_projection_may_wait_with_an_open_cursor_in_a_copy_and_in_an_aborted_savepoint() {
        database.execute("create table copy (n int); alter database " + database.name()
                + " set idle_in_transaction_session_timeout = '2500ms'");
        try (Yard yard = Yard.with(
                database,
                1,
                Yard.HASTY.leaseLength(LEASE),
                child -> child.transactional(IdleTransactionsTest::waitEverywhere))) {
            yard.append("a");
            await().atMost(Engines.PATIENCE)
                    .until(() -> !yard.failures().isEmpty() || yard.status().applied() == 1);
            assertThat(yard.failures()).isEmpty();
            assertThat(database.column("select n::text from copy order by n")).containsExactly("1", "2", "3");
        } finally {
            database.execute("alter database " + database.name() + " reset idle_in_transaction_session_timeout");
        }
    }

    private static Outcome waitEverywhere(Event event, Connection tx) throws Exception {
        try (Statement cursor = tx.createStatement();
                Statement statement = tx.createStatement()) {
            cursor.setFetchSize(1);
            ResultSet rows = cursor.executeQuery("select generate_series(1, 3)");
            Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work

            Savepoint savepoint = tx.setSavepoint();
            assertThatThrownBy(() -> statement.execute("select 1 / 0")).isInstanceOf(SQLException.class);
            Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work
            tx.rollback(savepoint);

            StringBuilder lines = new StringBuilder();
            while (rows.next()) {
                lines.append(rows.getInt(1)).append('\n');
            }
            CopyIn copy = tx.unwrap(PGConnection.class).getCopyAPI().copyIn("copy copy from stdin");
            Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work
            copy.writeToCopy(lines.toString().getBytes(StandardCharsets.UTF_8), 0, lines.length());
            copy.endCopy();
            Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work
        }
        return Outcome.applied();
    }

    @Test
    void a_waiting_call_behind_pgbouncer_commits_during_a_graceful_stop() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction");
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(bouncer.jdbcUrl() + "&prepareThreshold=0");
            pool.setUsername(database.user());
            try (Fanout<Connection> fanout = Engines.on(pool)
                    .settings(SETTINGS)
                    .child(
                            Engines.CHILD,
                            child -> child.of(Engines.STREAM).transactional((event, tx) -> {
                                entered.countDown();
                                Duration call = LEASE.plus(BEYOND_IDLE_LIMIT);
                                Thread.sleep(call.toMillis()); // simulated work
                                return Outcome.applied();
                            }))
                    .build()) {
                fanout.start();
                Engines.append(fanout, "a");
                entered.await();
            }
        }
        assertThat(database.number("select sum(applied) from fanout.progress")).isOne();
    }

    @Test
    void a_reset_may_set_its_isolation_level_and_wait_for_longer_than_the_idle_timeout() throws Exception {
        PostgresStore store = PostgresStore.of(database.dataSource());
        Fanout<Connection> fanout =
                Engines.on(Storage.of(store), 1).settings(SETTINGS).build();
        try (fanout) {
            Storage.of(store).lifecycle().resetProjection(tx -> {
                tx.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                try (Statement statement = tx.createStatement()) {
                    statement.execute("select 1");
                    Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work
                    try (ResultSet row = statement.executeQuery("show transaction_isolation")) {
                        row.next();
                        return assertThat(row.getString(1)).isEqualTo("serializable");
                    }
                }
            });
        }
    }

    @Test
    void a_repair_keeps_its_lock_for_longer_than_the_idle_timeout() throws Exception {
        PostgresStore store = PostgresStore.of(database.dataSource());
        try (Fanout<Connection> fanout = Engines.on(Storage.of(store), 1)
                .settings(SETTINGS)
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(event -> Outcome.applied()))
                .build()) {
            Engines.append(fanout, "a");
            Layout layout = Storage.of(store).leases().survey().layout();
            AuditRecords audits = Storage.of(store).audits();
            AuditRecords.Scope scope = new AuditRecords.Scope(
                    layout.streams().get(0).no(), layout.attachments().get(0).no(), List.of());
            fanout.start();
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());

            assertThat(audits.whileUnchanged(audits.entities(scope, 0, 1).get(0), Duration.ofMinutes(1), () -> {
                        Thread.sleep(BEYOND_IDLE_LIMIT.toMillis()); // simulated work
                        return database.column("select no::text from fanout.entity for update skip locked")
                                .isEmpty();
                    }))
                    .isTrue();
        }
    }

    @Test
    void a_projection_that_waits_beyond_the_handler_timeout_is_interrupted_and_its_event_parked() {
        CountDownLatch never = new CountDownLatch(1);
        try (Yard yard = impatientYard((event, tx) -> {
            if (event.entity().id().equals("bad")) {
                never.await();
            }
            return Outcome.applied();
        })) {
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            assertThat(yard.parked().get(0).cause()).contains("did not return within PT");
            assertThat(yard.failures()).isNotEmpty().allMatch(failure -> failure instanceof HandlerTimeoutException);
            assertThat(yard.outages()).isEmpty();
        }
    }

    @Test
    void one_that_ignores_the_interrupt_has_failed_and_the_database_is_not_to_blame() {
        try (Yard yard = impatientYard((event, tx) -> {
            if (event.entity().id().equals("bad")) {
                int pid = tx.unwrap(PGConnection.class).getBackendPID();
                while (database.number("select count(*) from pg_stat_activity where pid = ?", (long) pid) > 0) {
                    Thread.interrupted();
                    LockSupport.parkNanos(50_000_000);
                }
            }
            return Outcome.applied();
        })) {
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            assertThat(yard.outages()).isEmpty();
        }
    }

    @Test
    void a_statement_may_take_longer_than_a_transaction_may_be_idle() {
        AtomicInteger interrupted = new AtomicInteger();
        try (Yard yard = yard((event, tx) -> {
            sleep(tx, Engines.BRISK.leaseLength());
            interrupted.addAndGet(Thread.currentThread().isInterrupted() ? 1 : 0);
            return Outcome.applied();
        })) {
            yard.append("a");
            yard.awaitDrained();
            assertThat(yard.status().applied()).isOne();
            assertThat(yard.parked()).isEmpty();
            assertThat(yard.failures()).isEmpty();
            assertThat(yard.outages()).isEmpty();
        }
        assertThat(interrupted).hasValue(0);
    }

    @Test
    void many_short_statements_may_take_longer_than_a_transaction_may_be_idle() {
        AtomicInteger interrupted = new AtomicInteger();
        try (Yard yard = yard((event, tx) -> {
            for (int i = 0; i < 20; i++) {
                sleep(tx, Engines.BRISK.leaseLength().dividedBy(20));
            }
            interrupted.addAndGet(Thread.currentThread().isInterrupted() ? 1 : 0);
            return Outcome.applied();
        })) {
            yard.append("a");
            yard.awaitDrained();
            assertThat(yard.status().applied()).isOne();
            assertThat(yard.failures()).isEmpty();
        }
        assertThat(interrupted).hasValue(0);
    }

    private Yard yard(TransactionalProjection<Connection> projection) {
        return Yard.with(database, 1, Yard.HASTY.attempts(2), child -> child.transactional(projection));
    }

    private Yard impatientYard(TransactionalProjection<Connection> projection) {
        return Yard.with(
                database,
                1,
                Yard.HASTY.leaseLength(LEASE).attempts(2).handlerTimeout(Duration.ofSeconds(1)),
                child -> child.transactional(projection));
    }

    private static void sleep(Connection tx, Duration time) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("select pg_sleep(" + time.toMillis() / 1000.0 + ")");
        }
    }
}
