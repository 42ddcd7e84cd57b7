// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Audit;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.Doctor.Check;
import dev.fanout.postgres.Doctor.Finding;
import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Uses a server of its own, because roles, server settings and old transactions affect every database. */
@Tag("long")
class DoctorTest {

    private static final String ROLE = "\"odd \"\"role\"\"; x\"";
    private static final Duration AT_ONCE = Duration.ofMillis(1);

    private static EmbeddedPostgres server;
    private static DatabaseTemplate template;

    private final TestDatabase database = template.newDatabase();
    private final Doctor doctor = doctor(database.dataSource());

    @BeforeAll
    static void start() {
        // The long naptime keeps autovacuum from removing the dead rows that the tests plant.
        server = EmbeddedPostgres.builder()
                .set("autovacuum_naptime", "1d")
                .set("max_prepared_transactions", "2")
                .set("wal_keep_size", "1GB")
                .set("fsync", "on")
                .set("full_page_writes", "on")
                .start();
        template = server.template(empty -> {
            try (Connection connection = empty.getConnection()) {
                execute(connection, PostgresStore.script("fanout"));
                execute(connection, "create role " + ROLE + " login password 'secret'");
                execute(connection, "create role runner login password 'secret' in role fanout_runner");
                execute(connection, "create role appender login password 'secret' in role fanout_appender");
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void drop() {
        database.close();
    }

    @Test
    void a_fresh_database_has_no_findings() {
        assertThat(doctor.examine()).isEmpty();
        assertThat(doctor(login("runner")).examine()).isEmpty();
    }

    @Test
    void a_running_engine_has_no_findings_until_a_child_is_paused() {
        try (Fanout<Connection> fanout = Engines.started(database.pool(4), new Diary())) {
            assertThat(doctor.examine()).isEmpty();
            AtomicBoolean running = new AtomicBoolean(true);
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; running.get(); i++) {
                            Engines.append(fanout, "asset-" + i % 50);
                        }
                    },
                    Engines.ASIDE);
            try {
                await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.log") > 20);
                assertThat(doctor.examine()).isEmpty();
                assertThat(doctor(login("runner")).examine()).isEmpty();
                fanout.children().pause(Engines.CHILD);
                only(doctor, Check.STATUS, Severity.WARNING, "search is paused");
            } finally {
                running.set(false);
                load.join();
            }
        }
    }

    @Test
    void every_kind_of_child_is_healthy_after_a_large_drain() throws Exception {
        int events = 12_000;
        try (Fanout<Connection> fanout = Engines.on(database.dataSource(), 2).stream(
                        "audit", stream -> stream.partitions(2))
                .child("to-audit", child -> child.of(Engines.STREAM).stream("audit"))
                .child("work", child -> child.of(Engines.STREAM).queue())
                .child(Engines.CHILD, child -> child.of("audit").projection(new Diary()))
                .build()) {
            fanout.inTransaction(tx -> {
                for (int i = 0; i < events; i++) {
                    Engines.append(fanout, tx, "asset-" + i);
                }
                return events;
            });
            fanout.start();
            fanout.queue("work").register(List.of(InstanceSpec.of("all")));
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            await().atMost(Engines.PATIENCE)
                    .until(() ->
                            database.number("select pg_stat_get_dead_tuples('fanout.outbox'::regclass)") >= events);
            assertThat(doctor.bloatBytes(0).examine()).isEmpty();
        }
    }

    @Test
    void a_drained_outbox_is_not_bloated() throws SQLException {
        leaveDeadRows();
        assertThat(doctor.bloatBytes(0).examine()).isEmpty();
        database.execute("vacuum fanout.outbox");
        assertThat(doctor.bloatBytes(0).examine()).isEmpty();
    }

    @Test
    void a_role_without_privileges_gets_the_grants_that_let_it_run() {
        DataSource source = login("odd \"role\"; x");
        List<Finding> findings = doctor(source).examine();
        assertThat(findings)
                .extracting(Finding::check, Finding::severity)
                .containsExactly(
                        tuple(Check.RIGHTS, Severity.ERROR),
                        tuple(Check.RIGHTS, Severity.WARNING),
                        tuple(Check.SEQUENCES, Severity.UNKNOWN),
                        tuple(Check.SCHEMA_VERSION, Severity.UNKNOWN),
                        tuple(Check.CHILD_NOT_RUN, Severity.UNKNOWN),
                        tuple(Check.RETENTION, Severity.UNKNOWN),
                        tuple(Check.DOCUMENTS, Severity.UNKNOWN),
                        tuple(Check.STATUS, Severity.UNKNOWN),
                        tuple(Check.FAILOVER, Severity.UNKNOWN));
        findings.forEach(this::apply);
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(source);
        pool.setMaximumPoolSize(2);
        try (pool;
                Fanout<Connection> fanout = Engines.started(pool, new Diary())) {
            Engines.append(fanout, "a");
            assertThat(doctor(source).examine()).isEmpty();
        }
    }

    @Test
    void one_revoked_privilege_is_named() {
        database.execute("revoke update on fanout.parked_entity from fanout_runner");
        assertRemedied(doctor(login("runner")), Check.RIGHTS, Severity.ERROR, "update on parked_entity.");
    }

    @Test
    void an_appender_is_only_warned_that_it_cannot_start() {
        assertThat(doctor(login("appender")).examine())
                .filteredOn(finding -> finding.severity() != Severity.UNKNOWN)
                .extracting(Finding::check, Finding::severity)
                .containsExactly(tuple(Check.RIGHTS, Severity.WARNING));
    }

    @Test
    void read_only_sessions_are_found() {
        database.execute(
                "alter role runner in database " + database.name() + " set default_transaction_read_only = on");
        assertRemedied(doctor(login("runner")), Check.STANDBY, Severity.ERROR, "read-only");
    }

    @Test
    void a_standby_is_found() {
        try (TcpProxy replication = TcpProxy.inFrontOf(database.jdbcUrl());
                EmbeddedPostgres standby = EmbeddedPostgres.builder()
                        .set("max_prepared_transactions", "2")
                        .set("fsync", "on")
                        .set("full_page_writes", "on")
                        .standbyOf(replication.port())
                        .start()) {
            TestDatabase copy = standby.database(database.name());
            await().atMost(Engines.PATIENCE).ignoreExceptions().until(() -> copy.number("select 1") == 1);
            assertThat(doctor(source(copy.jdbcUrl())).examine())
                    .extracting(Finding::check, Finding::severity)
                    .containsExactly(
                            tuple(Check.STANDBY, Severity.ERROR),
                            tuple(Check.NOTIFY, Severity.UNKNOWN),
                            tuple(Check.LONG_TRANSACTION, Severity.UNKNOWN),
                            tuple(Check.VACUUM, Severity.UNKNOWN),
                            tuple(Check.CHILD_NOT_RUN, Severity.UNKNOWN),
                            tuple(Check.STATUS, Severity.UNKNOWN));
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from pg_stat_replication") == 1);
            assertThat(only(
                                    doctor(login("runner")),
                                    Check.DURABILITY,
                                    Severity.WARNING,
                                    "Every standby is asynchronous")
                            .advice())
                    .isTrue();
        } finally {
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from pg_stat_replication") == 0);
        }
    }

    @Test
    void a_transaction_pooler_is_found_and_its_sessions_stay_clean() throws Exception {
        try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction", "default_pool_size = 1")) {
            List<Finding> findings = doctor(source(bouncer.jdbcUrl())).examine();
            assertThat(findings)
                    .extracting(Finding::check, Finding::severity)
                    .containsExactly(tuple(Check.POOLER, Severity.WARNING), tuple(Check.NOTIFY, Severity.WARNING));
            assertThat(findings.get(0).remedy()).contains("prepareThreshold=0", "direct(..)");
            try (Connection connection = source(bouncer.jdbcUrl()).getConnection()) {
                assertClean(connection);
            }
        }
        try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = session")) {
            assertThat(doctor(source(bouncer.jdbcUrl())).examine()).isEmpty();
        }
    }

    @Test
    void a_lost_notification_is_found() {
        try (TestDatabase other = template.newDatabase()) {
            AtomicInteger calls = new AtomicInteger();
            DataSource balanced = new DelegatingDataSource() {
                @Override
                public Connection getConnection() throws SQLException {
                    return (calls.incrementAndGet() % 2 == 0 ? database : other).connect();
                }
            };
            only(doctor(balanced).timeout(Duration.ofSeconds(2)), Check.NOTIFY, Severity.WARNING, "did not reach");
        }
    }

    @Test
    void a_forbidden_notification_is_found() {
        database.execute("revoke execute on function pg_notify from public");
        assertRemedied(doctor(login("runner")), Check.NOTIFY, Severity.ERROR, "may not send");
    }

    @Test
    void a_long_transaction_is_found() throws SQLException {
        try (Connection old = database.connect()) {
            execute(old, "begin isolation level repeatable read; select 1");
            assertThat(doctor.examine()).isEmpty();
            assertRemedied(doctor.longTransaction(AT_ONCE), Check.LONG_TRANSACTION, Severity.WARNING, "backend");
        }
    }

    @Test
    void a_prepared_transaction_is_found() {
        database.execute("begin; select pg_current_xact_id(); prepare transaction 'it''s old'");
        assertRemedied(doctor.longTransaction(AT_ONCE), Check.LONG_TRANSACTION, Severity.WARNING, "it''s old");
    }

    @Test
    void a_transaction_whose_age_is_hidden_is_reported_as_unknown() throws SQLException {
        try (Connection old = database.connect()) {
            execute(old, "begin; select pg_current_xact_id()");
            assertRemedied(doctor(login("runner")), Check.LONG_TRANSACTION, Severity.UNKNOWN, "may not see");
        } finally {
            database.execute("revoke pg_read_all_stats from runner");
        }
    }

    @Test
    void sequences_behind_their_data_are_found_and_not_raised() {
        try (Fanout<Connection> fanout = Engines.on(database.dataSource()).build()) {
            Engines.append(fanout, "a");
            Engines.append(fanout, "b");
        }
        database.execute("select setval('fanout.event_seq_seq', 1), setval('fanout.outbox_lane_0', 1)");
        assertThat(doctor(login("runner")).examine(List.of())).isEqualTo(doctor.examine(List.of()));
        apply(only(doctor.examine(List.of()), Check.SEQUENCES, Severity.ERROR, "event_seq_seq, outbox_lane_0"));
        assertThat(doctor.examine(List.of())).isEmpty();
        apply(only(doctor(login("runner")).examine(List.of()), Check.SEQUENCES, Severity.UNKNOWN, "event_seq_seq"));
        assertThat(doctor(login("runner")).examine(List.of())).isEmpty();
    }

    @Test
    void a_caching_sequence_is_found() {
        database.execute("alter sequence fanout.outbox_lane_3 cache 20");
        assertRemedied(doctor, Check.SEQUENCES, Severity.ERROR, "outbox_lane_3");
    }

    @Test
    void an_absent_schema_is_found_and_not_created() {
        Finding finding =
                only(Doctor.of(database.dataSource(), "user"), Check.SCHEMA_VERSION, Severity.ERROR, "not installed");
        assertThat(finding.remedy()).endsWith("\nfanout migrate --schema user");
        assertThat(database.number("select count(*) from pg_namespace where nspname = 'user'"))
                .isZero();
        database.execute("create table public.orders ()");
        only(Doctor.of(database.dataSource(), "public"), Check.SCHEMA_VERSION, Severity.ERROR, "such as orders");
    }

    @Test
    void an_older_schema_is_found() {
        String script = PostgresStore.script("old");
        database.execute(script.substring(0, script.indexOf("-- Restores: detect")));
        Doctor ofOld = Doctor.of(database.dataSource(), "old");
        assertThat(ofOld.examine())
                .extracting(Finding::check, Finding::severity)
                .containsExactly(
                        tuple(Check.SEQUENCES, Severity.UNKNOWN),
                        tuple(Check.SCHEMA_VERSION, Severity.ERROR),
                        tuple(Check.STATUS, Severity.UNKNOWN));
        database.execute(PostgresStore.upgradeScript("old", 7));
        assertThat(ofOld.examine()).isEmpty();
    }

    @Test
    void nodes_and_retention_are_checked_before_an_upgrade() {
        leaveOldUnreadEvents();
        database.execute("update fanout.attachment set paused = false");
        String script = PostgresStore.script("old");
        database.execute(script.substring(0, script.indexOf("-- fanout: the change table of documents.")));
        for (String table : List.of("stream", "attachment", "cursor", "log")) {
            database.execute(
                    "insert into old.@ overriding system value select r.* from fanout.@ t, jsonb_populate_record(null::old.@, to_jsonb(t)) r"
                            .replace("@", table));
        }
        Doctor ofOld = Doctor.of(database.dataSource(), "old").timeout(Duration.ofSeconds(30));

        only(findings(ofOld, Check.CHILD_NOT_RUN), Check.CHILD_NOT_RUN, Severity.ERROR, "child search");
        database.execute("insert into old.node (name, lease_length, children, joined_at, schema_version)"
                + " values ('killed', '100 ms', '{search}', now() - interval '1 hour', 27)");
        only(findings(ofOld, Check.CHILD_NOT_RUN), Check.CHILD_NOT_RUN, Severity.ERROR, "child search");
        database.execute("update old.node set lease_length = '1 day'");
        assertThat(findings(ofOld, Check.CHILD_NOT_RUN)).isEmpty();

        only(findings(ofOld, Check.RETENTION), Check.RETENTION, Severity.WARNING, "for 7d.");
        assertThat(findings(ofOld.retentionUsed(0.9), Check.RETENTION)).isEmpty();
        database.execute("delete from old.log where position = 0");
        only(findings(ofOld, Check.RETENTION), Check.RETENTION, Severity.ERROR, "has lost");
    }

    @Test
    void a_newer_altered_or_failed_migration_is_found() {
        database.execute("""
                insert into fanout.flyway_schema_history
                       (installed_rank, version, description, type, script, checksum, installed_by, execution_time, success)
                select max(installed_rank) + 1, max(version::int) + 1, 'next', 'SQL', 'next.sql', 1, 'x', 0, true
                  from fanout.flyway_schema_history""");
        assertThat(only(doctor, Check.SCHEMA_VERSION, Severity.ERROR, "is at version")
                        .remedy())
                .startsWith("Upgrade");
        database.execute("update fanout.flyway_schema_history set checksum = 1 where version = '3'");
        only(doctor, Check.SCHEMA_VERSION, Severity.ERROR, "differs from version 3");
        database.execute("update fanout.flyway_schema_history set success = false where version = '2'");
        only(doctor, Check.SCHEMA_VERSION, Severity.ERROR, "failed");
    }

    @Test
    void disabled_autovacuum_is_found() {
        database.execute("alter table fanout.gate set (autovacuum_enabled = off)");
        assertRemedied(doctor, Check.VACUUM, Severity.WARNING, "table gate");
        database.execute("alter table fanout.event set (toast.autovacuum_enabled = false)");
        assertRemedied(doctor, Check.VACUUM, Severity.WARNING, "table event");
        database.execute("alter system set autovacuum = off");
        database.execute("select pg_reload_conf()");
        await().atMost(Engines.PATIENCE)
                .until(() -> database.text("show autovacuum").equals("off"));
        assertRemedied(doctor, Check.VACUUM, Severity.WARNING, "setting autovacuum");
    }

    @Test
    void bloat_that_autovacuum_will_not_remove_is_found() throws SQLException {
        database.execute("alter table fanout.outbox set (autovacuum_vacuum_threshold = 1000000000)");
        leaveDeadRows();
        assertThat(doctor.examine()).as("below the default size").isEmpty();
        assertRemedied(doctor.bloatBytes(1 << 20), Check.VACUUM, Severity.WARNING, "outbox is bloated");
    }

    @Test
    void bloat_behind_a_long_transaction_is_found() throws SQLException {
        try (Connection old = database.connect()) {
            execute(old, "begin; select pg_current_xact_id()");
            leaveDeadRows();
            Doctor strict = doctor.bloatBytes(0).longTransaction(AT_ONCE);
            List<Finding> findings = strict.examine();
            assertThat(findings).extracting(Finding::check).containsExactly(Check.LONG_TRANSACTION, Check.VACUUM);
            findings.forEach(this::apply);
            await().atMost(Engines.PATIENCE).until(strict::examine, List::isEmpty);
        }
    }

    @Test
    void a_child_without_a_live_node_is_found() {
        try (Fanout<Connection> fanout = unstarted()) {
            Finding finding = only(
                    findings(doctor, Check.CHILD_NOT_RUN), Check.CHILD_NOT_RUN, Severity.ERROR, "search has no node");
            assertThat(finding.remedy()).isEqualTo("Nothing is lost. Start the application.");

            // The row that a killed node leaves.
            database.execute("insert into fanout.node (name, lease_length, children, joined_at, schema_version)"
                    + " values ('killed', '300 ms', '{search}', now() - interval '1 hour', 79)");
            assertThat(doctor.examine())
                    .allMatch(found -> found.severity() == Severity.ERROR)
                    .anyMatch(found -> found.check() == Check.CHILD_NOT_RUN)
                    .anyMatch(found -> found.problem().contains("no heartbeat comes from killed"));

            fanout.children().detach(Engines.CHILD);
            assertThat(findings(doctor, Check.CHILD_NOT_RUN)).isEmpty();
        }
    }

    @Test
    void a_node_without_a_relay_is_alive_by_its_heartbeat() {
        unstarted().close();
        database.execute("insert into fanout.node (name, lease_length, children, looked_at, schema_version)"
                + " values ('relay', '1 minute', '{}', array[now() + interval '1 hour'], 79)");
        database.execute("insert into fanout.lease (resource, node, token) select 'lane/0', id, 1 from fanout.node"
                + " on conflict (resource) do update set node = excluded.node, token = 1");
        database.execute("insert into fanout.node (name, lease_length, children, joined_at, schema_version)"
                + " values ('worker', '1 minute', '{search}', now() - interval '1 hour', 79)");
        CompletableFuture<List<Finding>> findings = CompletableFuture.supplyAsync(doctor::examine, Engines.ASIDE);
        await().atMost(Engines.PATIENCE).until(() -> {
            database.execute("update fanout.node set heartbeat = heartbeat + 1");
            return findings.isDone();
        });
        assertThat(findings.join()).isEmpty();
    }

    private void leaveOldUnreadEvents() {
        try (Fanout<Connection> fanout = unstarted()) {
            fanout.children().pause(Engines.CHILD);
            fanout.start();
            Engines.append(fanout, "a");
            Engines.append(fanout, "b");
            await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.log") == 2);
        }
        database.execute("update fanout.log set committed_at = committed_at - interval '6 days'");
    }

    @Test
    void a_cursor_close_to_the_retention_limit_is_found() {
        leaveOldUnreadEvents();
        assertThat(findings(doctor, Check.RETENTION)).as("the log keeps them").isEmpty();

        database.execute("update fanout.attachment set drop_behind = true");
        Finding finding =
                only(findings(doctor, Check.RETENTION), Check.RETENTION, Severity.WARNING, "keeps events for 7d");
        assertThat(finding.remedy()).endsWith("\nfanout resume search");
        assertThat(findings(doctor.retentionUsed(0.9), Check.RETENTION)).isEmpty();

        database.execute("update fanout.attachment set delay = '143 hours'");
        assertThat(findings(doctor, Check.RETENTION))
                .as("behind by little more than its delay")
                .isEmpty();

        database.execute("delete from fanout.log where position = 0");
        only(findings(doctor, Check.RETENTION), Check.RETENTION, Severity.WARNING, "has lost");
        database.execute("update fanout.attachment set drop_behind = false");
        assertThat(only(findings(doctor, Check.RETENTION), Check.RETENTION, Severity.ERROR, "has lost")
                        .remedy())
                .endsWith("\nfanout rebuild search");

        database.execute("update fanout.attachment set delay = '0'");
        try (Fanout<Connection> fanout = unstarted()) {
            fanout.children().resume(Engines.CHILD);
            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select sum(position) from fanout.progress") == 2);
        }
        database.execute(
                "alter role appender in database " + database.name() + " set default_transaction_read_only = on");
        only(
                findings(doctor(login("appender")), Check.RETENTION),
                Check.RETENTION,
                Severity.ERROR,
                "retention removed 1 event");
    }

    @Test
    void a_full_queue_instance_that_retention_has_overtaken_is_an_error() {
        try (Fanout<Connection> fanout = Engines.on(database.pool(4))
                .child("work", child -> child.of(Engines.STREAM).queue())
                .build()) {
            fanout.queue("work").register(InstanceSpec.of("full").depthLimit(1).fromBeginning());
            fanout.start();
            await().atMost(Engines.PATIENCE).until(() -> {
                Engines.append(fanout, "a");
                return database.number(
                                "select count(*) from fanout.queue_behind b, fanout.progress p where b.state = 'SATURATED' and p.position > b.position + 1")
                        > 0;
            });
        }
        database.execute("update fanout.log set committed_at = committed_at - interval '1 day'");
        assertThat(findings(doctor, Check.RETENTION)).isEmpty();
        database.execute("delete from fanout.log where position <= (select position from fanout.queue_behind)");
        only(findings(doctor, Check.RETENTION), Check.RETENTION, Severity.ERROR, "an instance of work");
    }

    @Test
    void unsafe_settings_of_a_database_a_role_or_a_table_are_found_and_remedied() {
        String inDatabase = " in database " + database.name() + " set ";
        database.execute("alter role " + ROLE + inDatabase + "synchronous_commit = off");
        database.execute("alter role appender" + inDatabase + "synchronous_commit = false");
        for (String setting : List.of(
                "synchronous_commit = off",
                "session_replication_role = replica",
                "array_nulls = off",
                "lock_timeout = 900",
                "search_path = public, pg_catalog")) {
            database.execute("alter role runner" + inDatabase + setting);
        }
        database.execute("alter database " + database.name() + " set zero_damaged_pages = on");
        database.execute(
                "alter table fanout.outbox set unlogged; alter sequence fanout.outbox_lane_3 set unlogged; alter table fanout.erasure disable trigger erase_timers");
        Doctor asRunner = doctor(login("runner"));

        List<Finding> findings = asRunner.examine(List.of());

        assertThat(findings)
                .map(found -> found.severity() + " " + found.problem().replaceFirst("( in database|, so ).*", ""))
                .containsExactlyInAnyOrder(
                        "WARNING synchronous_commit is false for role appender",
                        "WARNING synchronous_commit is off for role runner",
                        "WARNING zero_damaged_pages is on for database " + database.name(),
                        "WARNING Table fanout.outbox is unlogged",
                        "WARNING Sequence fanout.outbox_lane_3 is unlogged",
                        "ERROR array_nulls is off for role runner",
                        "WARNING lock_timeout is 900ms for role runner",
                        "WARNING search_path is public, pg_catalog for role runner",
                        "ERROR session_replication_role is replica for role runner",
                        "ERROR Trigger erase_timers of table erasure is disabled");
        findings.forEach(this::apply);
        assertThat(asRunner.examine(List.of())).isEmpty();
    }

    @Test
    void a_setting_in_the_url_is_found() {
        PGSimpleDataSource source = source(database.jdbcUrl());
        source.setOptions("-c synchronous_commit=off");
        only(doctor(source), Check.DURABILITY, Severity.WARNING, "off for this connection");
    }

    @Test
    void the_audit_is_recommended_where_a_failover_cannot_be_detected() {
        database.execute("create function public.aurora_version() returns text return '16'");
        assertThat(only(doctor, Check.FAILOVER, Severity.WARNING, "Aurora").remedy())
                .contains("audit");
        assertThat(only(doctor, Check.FAILOVER, Severity.WARNING, "Aurora").advice())
                .isTrue();

        database.execute(
                "drop function public.aurora_version; alter function fanout.wal_timeline owner to runner; revoke execute on function pg_current_wal_lsn from public");
        assertThat(only(doctor, Check.FAILOVER, Severity.WARNING, "cannot detect a failover")
                        .remedy())
                .contains("audit", "fanout restored");
    }

    @Test
    void the_failover_warning_ends_when_each_external_store_has_an_audit() {
        database.execute(
                "create function public.aurora_version() returns text return '16'; create table copy (id text primary key, document jsonb)");
        Audit audit = Audit.defaults()
                .store(AuditQuery.table(database.dataSource(), "asset", "copy").store());
        try (Fanout<Connection> fanout = Engines.on(database.pool(4))
                .child(
                        "search",
                        child -> child.of(Engines.STREAM)
                                .projection(new Diary())
                                .latestOnly()
                                .audit(audit))
                .child("cache", child -> child.of(Engines.STREAM).projection(new Diary()))
                .child("work", child -> child.of(Engines.STREAM).queue())
                .build()) {
            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .until(() -> fanout.audits().find("search").isPresent());
            assertThat(doctor(login("appender")).examine(List.of()))
                    .anyMatch(found -> found.remedy().startsWith("Declare an audit for cache, and"));

            fanout.children().detach("cache");
            assertThat(doctor.examine(List.of())).isEmpty();
        }
    }

    @Test
    void a_blocked_check_is_reported_and_the_others_run() throws SQLException {
        database.execute("alter table fanout.gate set (autovacuum_enabled = off)");
        try (Connection locker = database.connect()) {
            execute(locker, "begin; lock table fanout.flyway_schema_history");
            List<Finding> findings = doctor.timeout(Duration.ofSeconds(2)).examine();
            assertThat(findings)
                    .extracting(Finding::check, Finding::severity)
                    .containsExactly(
                            tuple(Check.SCHEMA_VERSION, Severity.UNKNOWN), tuple(Check.VACUUM, Severity.WARNING));
            assertThat(findings.get(0).remedy()).contains("pg_locks");
        }
    }

    @Test
    void a_server_that_never_answers_fails_in_time() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Doctor waiting = doctor(source("jdbc:postgresql://127.0.0.1:" + silent.getLocalPort() + "/x"));
            assertThatThrownBy(waiting.timeout(Duration.ofMillis(100))::examine)
                    .isInstanceOf(StoreUnavailableException.class);
        }
    }

    @Test
    void pooled_connections_return_unchanged() throws SQLException {
        HikariConfig config = new HikariConfig();
        config.setDataSource(source(database.jdbcUrl()));
        config.setMaximumPoolSize(2);
        config.setAutoCommit(false);
        try (HikariDataSource pool = new HikariDataSource(config)) {
            assertThat(doctor(pool).examine()).isEmpty();
            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection()) {
                assertClean(first);
                assertClean(second);
            }
        }
    }

    @Test
    void invalid_arguments_are_refused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Doctor.of(database.dataSource(), "a\"b"));
        assertThatIllegalArgumentException().isThrownBy(() -> doctor.timeout(Duration.ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> doctor.longTransaction(Duration.ofDays(366)));
        assertThatIllegalArgumentException().isThrownBy(() -> doctor.retentionUsed(Double.NaN));
        assertThatIllegalArgumentException().isThrownBy(() -> doctor.bloatBytes(-1));
    }

    private Fanout<Connection> unstarted() {
        return Engines.on(database.pool(4))
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(new Diary()))
                .build();
    }

    private void leaveDeadRows() throws SQLException {
        try (Connection connection = database.connect()) {
            execute(connection, "insert into fanout.outbox select n, n, 0, 1, 0 from generate_series(1, 20000) n");
            execute(connection, "delete from fanout.outbox");
        }
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number("select pg_stat_get_dead_tuples('fanout.outbox'::regclass)") == 20_000);
    }

    private void assertRemedied(Doctor examining, Check check, Severity severity, String problem) {
        apply(only(examining.examine(List.of()), check, severity, problem));
        await().atMost(Engines.PATIENCE)
                .pollDelay(Duration.ZERO)
                .until(() -> examining.examine(List.of()), List::isEmpty);
    }

    /** Runs the statements that follow the remedy's first line. */
    private void apply(Finding finding) {
        finding.remedy().lines().skip(1).forEach(database::execute);
    }

    private static Finding only(Doctor examining, Check check, Severity severity, String problem) {
        return only(examining.examine(), check, severity, problem);
    }

    private static List<Finding> findings(Doctor examining, Check check) {
        return examining.examine().stream()
                .filter(finding -> finding.check() == check)
                .toList();
    }

    private static Finding only(List<Finding> findings, Check check, Severity severity, String problem) {
        assertThat(findings).singleElement().satisfies(finding -> {
            assertThat(finding.check()).isEqualTo(check);
            assertThat(finding.severity()).isEqualTo(severity);
            assertThat(finding.problem()).contains(problem);
        });
        return findings.get(0);
    }

    private static void assertClean(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            assertThat(statement
                            .executeQuery("select from pg_listening_channels() union all"
                                    + " select where current_setting('statement_timeout') = '30s'")
                            .next())
                    .isFalse();
        }
    }

    /** The timeout suits a loaded machine. */
    private static Doctor doctor(DataSource source) {
        return Doctor.of(source, "fanout").timeout(Duration.ofSeconds(30));
    }

    private PGSimpleDataSource source(String url) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(url);
        source.setUser(database.user());
        source.setPassword(database.password());
        return source;
    }

    private DataSource login(String role) {
        PGSimpleDataSource source = source(database.jdbcUrl());
        source.setUser(role);
        source.setPassword("secret");
        return source;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
