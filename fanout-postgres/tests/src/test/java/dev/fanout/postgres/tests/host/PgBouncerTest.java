// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.WakeMode;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The store behind a real PgBouncer. */
@FanoutTest
@Tag("long")
class PgBouncerTest {

    private static final int SESSIONS = 3;
    private static final String SIZE = "default_pool_size = " + SESSIONS;
    private static final String TRANSACTION_MODE = "pool_mode = transaction";
    private static final String UNPREPARED = "&prepareThreshold=0";
    private static final String POLLING = "delivers by polling";

    /** Omits the login parameters, which PgBouncer itself sets, and the transaction modes, which every transaction resets. */
    private static final String SESSION_STATE = """
            select 'LISTEN ' || c from pg_listening_channels() c
            union all
            select 'lock ' || objid from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()
            union all
            select name || '=' || setting from pg_settings
             where source = 'session' and name not in ('application_name', 'client_encoding', 'DateStyle', 'TimeZone')
               and name not in ('transaction_isolation', 'transaction_read_only')
            union all
            select 'role' where current_setting('role') <> 'none'
            union all
            select 'prepared ' || name from pg_prepared_statements""";

    private final TestDatabase database;
    private final Diary diary = new Diary();

    PgBouncerTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void dropSchema() {
        database.execute("drop schema if exists fanout cascade");
    }

    @ParameterizedTest
    @CsvSource({"NEVER, 0", "ADAPTIVE, 0", "ADAPTIVE, 1"})
    void in_transaction_mode_it_polls_and_leaves_nothing_on_shared_sessions(WakeMode mode, int roundRobin)
            throws Exception {
        try (PgBouncer bouncer = new PgBouncer(database, TRANSACTION_MODE, SIZE, "server_round_robin = " + roundRobin);
                Warnings log = new Warnings();
                HikariDataSource pool = pool(bouncer.jdbcUrl() + UNPREPARED)) {
            assertThat(sessionState(bouncer)).isEmpty();
            try (Fanout<Connection> fanout = engine(PostgresStore.of(pool), mode)) {
                fanout.start();
                fanout.queue("work").register(List.of(InstanceSpec.of("all")));
                Appended appended = fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("x")));
                assertThat(fanout.awaitApplied(Engines.CHILD, appended, Engines.PATIENCE))
                        .isEqualTo(Applied.APPLIED);
                consumeWithRenewal(fanout);
                await().atMost(Engines.PATIENCE)
                        .until(() -> database.number("select max(heartbeat) from fanout.node") > 1);
                assertThat(database.column(
                                "select application_name from pg_stat_activity where datname = current_database()"))
                        .noneMatch(name -> name.matches("fanout (listener|heartbeat|migration|lease renewal)"));
            }
            assertThat(sessionState(bouncer)).isEmpty();
            assertThat(log.ofAnyLevel()).containsOnlyOnce(POLLING);
        }
    }

    @Test
    void a_direct_data_source_that_bypasses_the_pooler_listens() throws Exception {
        try (PgBouncer bouncer = new PgBouncer(database, TRANSACTION_MODE, SIZE);
                HikariDataSource pool = pool(bouncer.jdbcUrl() + UNPREPARED)) {
            assertListens(
                    PostgresStore.builder(pool).direct(database.dataSource()).build());
            assertThat(sessionState(bouncer)).isEmpty();
        }
    }

    @Test
    void in_session_mode_it_listens() throws Exception {
        try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = session");
                HikariDataSource pool = pool(bouncer.jdbcUrl())) {
            assertListens(PostgresStore.of(pool));
        }
    }

    @Test
    void a_clash_of_prepared_statements_names_the_remedy() throws Exception {
        Engines.on(database.dataSource()).build().close();
        // Occupies the driver's statement names, and those of PgBouncer versions that track prepared statements.
        try (PgBouncer bouncer = new PgBouncer(database, TRANSACTION_MODE, "default_pool_size = 1");
                HikariDataSource pool = pool(bouncer.jdbcUrl())) {
            try (Connection other = connect(bouncer);
                    Statement statement = other.createStatement()) {
                for (int i = 1; i <= 9; i++) {
                    statement.execute("prepare \"S_" + i + "\" as select 1");
                    statement.execute("prepare \"PGBOUNCER_" + i + "\" as select 1");
                }
            }
            assertThatThrownBy(() -> Engines.on(pool).build().close())
                    .hasMessageContaining("42P05")
                    .hasMessageContaining("prepareThreshold=0");
        }
    }

    private void assertListens(PostgresStore store) {
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = engine(store, WakeMode.ADAPTIVE)) {
            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(listener_pid) from fanout.node") == 1);
            Engines.append(fanout, "x");
            diary.awaitLine("x", 1);
            assertThat(log.ofAnyLevel()).doesNotContain(POLLING);
        }
    }

    private void consumeWithRenewal(Fanout<Connection> fanout) {
        CountDownLatch renewed = new CountDownLatch(1);
        fanout.queue("work")
                .consume(ConsumerSpec.of(item -> {
                            renewed.await();
                            return Outcome.applied();
                        })
                        .lease(Duration.ofSeconds(2)));
        await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.queue_held") == 1);
        renewed.countDown();
        await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.queue_held") == 0);
    }

    private Fanout<Connection> engine(PostgresStore store, WakeMode mode) {
        return Engines.on(Storage.of(store), 1)
                .settings(Engines.BRISK.wakeMode(mode))
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM).projection(diary).fromBeginning())
                .child("work", child -> child.of(Engines.STREAM).queue().fromBeginning())
                .build();
    }

    private HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername(database.user());
        pool.setMaximumPoolSize(4);
        return pool;
    }

    private Connection connect(PgBouncer bouncer) throws SQLException {
        return DriverManager.getConnection(bouncer.jdbcUrl() + UNPREPARED, database.user(), "");
    }

    /** Occupies every server session with a transaction, and lists what earlier clients left there. */
    private List<String> sessionState(PgBouncer bouncer) throws SQLException {
        List<String> state = new ArrayList<>();
        List<Connection> clients = new ArrayList<>();
        try {
            for (int i = 0; i < SESSIONS; i++) {
                Connection client = connect(bouncer);
                clients.add(client);
                client.setAutoCommit(false);
                try (Statement statement = client.createStatement();
                        ResultSet rows = statement.executeQuery(SESSION_STATE)) {
                    while (rows.next()) {
                        state.add(rows.getString(1));
                    }
                }
            }
        } finally {
            for (Connection client : clients) {
                client.rollback();
                client.close();
            }
        }
        return state;
    }
}
