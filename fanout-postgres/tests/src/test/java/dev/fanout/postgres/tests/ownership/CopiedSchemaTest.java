// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A restore, a schema-only copy and logical replication have empty tables too, and fanout must not fill them. */
@Tag("long")
class CopiedSchemaTest {

    private static final String TABLES =
            "select 'fanout.' || tablename from pg_tables where schemaname = 'fanout' order by 1";

    private static EmbeddedPostgres server;

    @TempDir
    private Path directory;

    private final List<String> mails = new CopyOnWriteArrayList<>();
    private TestDatabase source;
    private TestDatabase target;

    @BeforeAll
    static void startServer() {
        server = InstalledPostgres.builder()
                .set("wal_level", "logical")
                .set("max_wal_senders", "10")
                .set("wal_retrieve_retry_interval", "100ms")
                .start();
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    /** The table app.large loads before fanout's tables, and for as long as the test holds advisory lock 1. */
    @BeforeEach
    void dumpAnApplicationWithTwoOrders() throws Exception {
        source = server.createDatabase();
        target = server.createDatabase();
        source.execute("create schema app;"
                + " create table app.large (id int primary key check (pg_advisory_xact_lock_shared(1)::text = ''));"
                + " insert into app.large values (1)");
        try (Fanout<Connection> fanout = started(source)) {
            order(fanout, "1");
            order(fanout, "2");
        }
        InstalledPostgres.runClient(source, "pg_dump", "--format=custom", "--file=" + dump());
    }

    @AfterEach
    void dropDatabases() {
        target.close();
        source.close();
    }

    @Test
    void a_running_node_waits_for_a_sequential_restore() throws Exception {
        try (Fanout<Connection> fanout = started(source);
                Warnings warnings = new Warnings()) {
            Future<?> restore;
            try (Connection hold = holdLargeTable()) {
                // Under another name, only the missing keys show the restore. The node loses a deadlock with a DROP.
                restore = restoreSource(
                        "--clean", "--dbname=" + url(source) + "?application_name=x&options=-cdeadlock_timeout%3D1min");
                assertWaits(fanout, warnings, "is being restored");
                assertEmpty(source);
                release(hold);
            }
            restore.get(Engines.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            order(fanout, "3");
        }
        try (Fanout<Connection> fanout = started(source)) {
            order(fanout, "4");
        }
        assertThat(mails).containsExactly("1", "2", "3", "4");
    }

    @Test
    void a_start_waits_for_a_data_only_restore_into_emptied_tables() throws Exception {
        source.execute("truncate app.large, " + String.join(", ", source.column(TABLES)));
        try (Connection hold = holdLargeTable();
                Warnings warnings = new Warnings()) {
            Future<?> restore = restoreSource("--data-only", "--disable-triggers");
            try (Fanout<Connection> fanout = started(source)) {
                assertWaits(fanout, warnings, "pg_restore is connected");
                assertEmpty(source);
                release(hold);
                restore.get(Engines.PATIENCE.toSeconds(), TimeUnit.SECONDS);
                order(fanout, "3");
            }
        }
        assertThat(mails).containsExactly("1", "2", "3");
    }

    @Test
    void a_start_waits_for_the_last_keys_of_a_restore() throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", "--section=pre-data", "--section=data", dump());
        target.execute("alter table fanout.incarnation add primary key (no)");
        try (Warnings warnings = new Warnings();
                Fanout<Connection> fanout = started(target)) {
            assertWaits(fanout, warnings, "lacks its foreign key");
            assertThat(target.number("select count(*) from fanout.incarnation")).isOne();
        }
    }

    @Test
    void a_schema_only_copy_is_refused() throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", "--schema-only", dump());
        for (String statement : List.of("analyze", "truncate " + String.join(", ", target.column(TABLES)))) {
            target.execute(statement);

            assertThat(DataLossTest.runApplication(target, false, 1))
                    .contains(StartRefusedException.class.getName(), "is a copy without its rows");
            assertEmpty(target);
        }

        DataLossTest.runApplication(target, true, 0);
        assertThat(target.column("select kind from fanout.problem")).doesNotContain("data_lost");
    }

    @Test
    void a_test_can_load_a_schema_only_dump() throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", "--schema-only", dump());

        try (Fanout<Connection> fanout = started(target)) {
            order(fanout, "3");
        }
    }

    @Test
    void a_server_may_hide_its_subscriptions_and_sessions() {
        target.execute("revoke execute on function pg_stat_get_activity from public");
        for (String catalog : List.of("pg_subscription", "pg_subscription_rel")) {
            target.execute("revoke all on " + catalog + " from public");

            try (Fanout<Connection> fanout = started(ordinaryRole(target))) {
                order(fanout, catalog);
            }
        }
    }

    @Test
    void a_restored_schema_that_is_emptied_later_recovers() throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", dump());
        eventually(() -> assertThat(target.number("select count(*) from pg_stat_activity"
                        + " where datname = current_database() and application_name = 'pg_restore'"))
                .isZero());
        target.execute("truncate " + String.join(", ", target.column(TABLES)) + " restart identity");

        try (Fanout<Connection> fanout = started(target)) {
            order(fanout, "3");
        }
    }

    @Test
    void a_node_on_a_replication_target_waits_until_the_subscription_ends() throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", "--schema-only", dump());
        source.execute("create publication everything for all tables");
        source.text("select pg_create_logical_replication_slot('move', 'pgoutput')");
        URI address = URI.create(url(source));
        target.execute("create subscription move connection 'host=%s port=%d dbname=%s user=%s password=%s'"
                        .formatted(
                                address.getHost(), address.getPort(), source.name(), source.user(), source.password())
                + " publication everything with (create_slot = false, enabled = false)");
        try (Warnings warnings = new Warnings();
                Fanout<Connection> fanout = started(target)) {
            assertEmpty(target);
            target.execute("alter subscription move enable");
            eventually(() -> assertThat(target.column("select distinct srsubstate::text from pg_subscription_rel"))
                    .containsExactly("r"));
            assertWaits(fanout, warnings, "is the target of subscription move");
            assertThatThrownBy(fanout::upgraded).isInstanceOf(StoreUnavailableException.class);
            assertThat(target.number("select count(*) from fanout.node")).isZero();
            target.execute("revoke all on pg_subscription from public");
            try (Fanout<Connection> restricted = started(ordinaryRole(target))) {
                assertWaits(restricted, warnings, "a subscription that this role may not read");
            }

            target.execute("alter subscription move disable");
            order(fanout, "3");
        } finally {
            target.execute("drop subscription move");
        }
        assertThat(mails).containsExactly("1", "2", "3");
    }

    /** With {@code checked}, the target has served appends since its server started, as before a move back. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_read_only_copy_follows_and_refuses_appends_after_the_cut_over(boolean checked) throws Exception {
        InstalledPostgres.runClient(target, "pg_restore", dump());
        if (checked) {
            target.execute("select fanout.may_append()");
            assertThat(target.number("select last_value - fanout.server_stamp() from fanout.sequence_check"))
                    .isZero();
        }
        source.execute(
                "create publication events for table app.large, fanout.entity, fanout.event, fanout.frontier, fanout.node"
                        + " with (publish = 'insert')");
        source.text("select pg_create_logical_replication_slot('follow', 'pgoutput')");
        URI address = URI.create(url(source));
        target.execute("create subscription follow connection 'host=%s port=%d dbname=%s user=%s password=%s'"
                        .formatted(
                                address.getHost(), address.getPort(), source.name(), source.user(), source.password())
                + " publication events with (create_slot = false, copy_data = false, enabled = false)");
        try (Connection admin = target.connect();
                Statement statement = admin.createStatement()) {
            statement.execute("alter database " + target.name() + " set default_transaction_read_only = on");
            try {
                statement.execute("alter subscription follow enable");
                try (Fanout<Connection> fanout = started(source)) {
                    order(fanout, "3");
                }
                source.execute("insert into app.large values (2)");
                eventually(() -> assertThat(target.number("select count(*) from app.large"))
                        .isEqualTo(2));
            } finally {
                statement.execute("alter database " + target.name() + " reset default_transaction_read_only");
                statement.execute("drop subscription follow");
            }
        }
        assertThatThrownBy(() -> target.execute("select fanout.emit('asset', '4', 'asset.renamed', '{}')"))
                .hasStackTraceContaining("sequences are behind their data");
    }

    private static DataSource ordinaryRole(TestDatabase database) {
        String role = database.name() + "_service";
        if (database.number("select count(*) from pg_roles where rolname = ?", role) == 0) {
            database.execute("create role %1$s login password 'test'; grant create on database %2$s to %1$s"
                    .formatted(role, database.name()));
        }
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        source.setUser(role);
        source.setPassword("test");
        return source;
    }

    private Fanout<Connection> started(TestDatabase database) {
        return started(database.pool(6));
    }

    private Fanout<Connection> started(DataSource pool) {
        Fanout<Connection> fanout = Engines.on(pool)
                .settings(Engines.BRISK.leaseLength(Engines.PATIENCE))
                .child(
                        "mail",
                        child -> child.of(Engines.STREAM).projection(event -> {
                            mails.add(event.entity().id());
                            return Outcome.applied();
                        }))
                .build();
        fanout.start();
        return fanout;
    }

    /** Appends once the node has settled in the current incarnation, because a new one may repeat a running delivery. */
    private void order(Fanout<Connection> fanout, String id) {
        eventually(() -> assertThat(fanout.<Boolean>inTransaction(tx -> {
                    try (Statement statement = tx.createStatement();
                            var row = statement.executeQuery("select not fanout.is_reloaded() from fanout.node")) {
                        return row.next() && row.getBoolean(1);
                    }
                }))
                .isTrue());
        assertThat(fanout.awaitApplied(
                        "mail", Engines.again(fanout, tx -> fanout.append(tx, Engines.renamed(id))), Engines.PATIENCE))
                .isEqualTo(Applied.APPLIED);
    }

    private static void assertWaits(Fanout<Connection> fanout, Warnings warnings, String reason) {
        eventually(() -> assertThat(warnings.lines()).anyMatch(line -> line.contains(reason)));
        assertThatThrownBy(() -> Engines.append(fanout, "early"))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining(reason);
    }

    private static void assertEmpty(TestDatabase database) {
        assertThat(database.column(TABLES))
                .isNotEmpty()
                .allMatch(table -> database.number("select count(*) from " + table) == 0);
    }

    private Connection holdLargeTable() throws Exception {
        Connection connection = source.connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute("select pg_advisory_lock(1)");
        }
        return connection;
    }

    private static void release(Connection hold) throws Exception {
        try (Statement statement = hold.createStatement()) {
            statement.execute("select pg_advisory_unlock(1)");
        }
    }

    /** Starts pg_restore, and returns when it waits in app.large. The future fails if the restore has any error. */
    private Future<?> restoreSource(String mode, String option) {
        FutureTask<Boolean> restore = new FutureTask<>(() -> {
            InstalledPostgres.runClient(source, "pg_restore", mode, option, dump());
            return true;
        });
        Engines.ASIDE.execute(restore);
        eventually(() -> assertThat(source.number(
                        "select count(*) from pg_locks where locktype = 'advisory' and objid = 1 and not granted"))
                .isOne());
        return restore;
    }

    private static String url(TestDatabase database) {
        return database.jdbcUrl().replaceFirst("^jdbc:", "").replaceFirst("\\?.*", "");
    }

    private String dump() {
        return directory.resolve("dump").toString();
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .ignoreException(StoreUnavailableException.class)
                .untilAsserted(assertion);
    }
}
