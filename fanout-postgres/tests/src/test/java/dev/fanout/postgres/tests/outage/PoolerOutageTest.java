// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.outage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.FailureKind;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.StoreUnavailableException;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** An outage that a connection pooler reports with its own SQLState uses up no attempt. */
@FanoutTest
@Tag("long")
class PoolerOutageTest {

    private final CompletableFuture<String> result = new CompletableFuture<>();

    private interface FirstCall {
        void run(Connection tx) throws SQLException;
    }

    @ParameterizedTest
    @CsvSource({"FATAL, 08P01, applied", "FATAL, XX000, applied", "ERROR, 08P01, fallback", "ERROR, XX000, fallback"})
    void the_severity_decides_whether_a_failure_counts(
            String severity, String state, String expected, TestDatabase database) throws Exception {
        database.reset();
        try (Fanout<Connection> _ = start(database.dataSource(), _ -> {
            throw new BatchUpdateException("a batch failed", state, new int[0], error(severity, state));
        })) {
            assertThat(result.get(1, TimeUnit.MINUTES)).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"08P01", "XX000"})
    void a_pool_timeout_that_copies_the_state_does_not_count(String state, TestDatabase database) throws Exception {
        database.reset();
        SQLException timeout = poolTimeout(state);
        assertThat(timeout.getSQLState()).isEqualTo(state);
        try (Fanout<Connection> _ = start(database.dataSource(), _ -> {
            throw timeout;
        })) {
            assertThat(result.get(1, TimeUnit.MINUTES)).isEqualTo("applied");
        }
    }

    @Test
    void only_a_fatal_internal_error_means_that_the_database_is_unavailable() {
        assertThat(SqlFailures.of("reading", error("FATAL", "XX000"))).isInstanceOf(StoreUnavailableException.class);
        assertThat(FailureKind.of(error("FATAL", "XX000"))).isEqualTo(FailureKind.LIKELY_OUTAGE);
        assertThat(SqlFailures.of("reading", error("ERROR", "XX000"))).isNotInstanceOf(StoreUnavailableException.class);
        assertThat(FailureKind.of(error("ERROR", "XX000"))).isEqualTo(FailureKind.UNSPECIFIC);
    }

    @Test
    void a_crash_behind_pgbouncer_does_not_count() throws Exception {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder().durable().start()) {
            TestDatabase database = server.createDatabase();
            try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction", "server_login_retry = 1");
                    HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(bouncer.jdbcUrl() + "&prepareThreshold=0");
                pool.setUsername(database.user());
                try (Fanout<Connection> _ = start(pool, tx -> {
                    try (Statement statement = tx.createStatement()) {
                        statement.execute("select pg_sleep(60)");
                    }
                })) {
                    List<String> sleeping = await().atMost(Engines.PATIENCE)
                            .until(
                                    () -> database.column(
                                            "select pid::text from pg_stat_activity where wait_event = 'PgSleep'"),
                                    pids -> !pids.isEmpty());
                    assertThat(ProcessHandle.of(Long.parseLong(sleeping.getFirst()))
                                    .orElseThrow()
                                    .destroyForcibly())
                            .isTrue();

                    assertThat(result.get(2, TimeUnit.MINUTES)).isEqualTo("applied");
                }
            }
        }
    }

    /** Delivers one event to a handler with one attempt. */
    private Fanout<Connection> start(DataSource dataSource, FirstCall first) {
        AtomicBoolean called = new AtomicBoolean();
        Fanout<Connection> fanout = Engines.on(dataSource)
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM)
                                .transactional((_, tx) -> {
                                    if (!called.getAndSet(true)) {
                                        first.run(tx);
                                    }
                                    result.complete("applied");
                                    return Outcome.applied();
                                })
                                .maxAttempts(1)
                                .retrySchedule(Duration.ofMillis(100))
                                .fallback((_, _, _) -> result.complete("fallback"))
                                .fromBeginning())
                .build();
        fanout.start();
        Engines.append(fanout, "pump");
        return fanout;
    }

    private static SQLException poolTimeout(String state) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(new PGSimpleDataSource() {
                private static final long serialVersionUID = 1L;

                @Override
                public Connection getConnection() throws SQLException {
                    throw error("FATAL", state);
                }
            });
            pool.setInitializationFailTimeout(-1);
            pool.setConnectionTimeout(250);
            return await().atMost(Engines.PATIENCE)
                    .until(
                            () -> catchThrowableOfType(SQLTransientConnectionException.class, pool::getConnection),
                            timeout -> timeout.getCause() != null);
        }
    }

    private static PSQLException error(String severity, String state) {
        return new PSQLException(new ServerErrorMessage("S" + severity + "\0C" + state + "\0Mno server\0"));
    }
}
