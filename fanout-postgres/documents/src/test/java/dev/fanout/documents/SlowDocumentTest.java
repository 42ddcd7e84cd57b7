// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which load failures are attributed to a document. */
@FanoutTest
@Tag("long")
class SlowDocumentTest {

    private static final String SLEEPING = "pg_sleep(n)::text || name";

    private static final Settings SHORT_HANDLERS = Settings.defaults().handlerTimeout(Duration.ofSeconds(1));

    private final TestDatabase database;

    SlowDocumentTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        Node.reset(database);
        database.execute("create table item (id int primary key, name text, n numeric);"
                + " insert into item select i, 'old', 0 from generate_series(1, 8) i");
    }

    @Test
    void a_document_over_the_statement_timeout_fails_alone_and_recovers() {
        // A retry that starts before the correction would record its failure after it.
        database.execute("""
                create function postpone() returns trigger language plpgsql
                    as $$ begin new.retry_at := now() + interval '1 hour'; return new; end $$;
                create trigger postpone before insert or update on fanout.document_failure
                    for each row execute function postpone()""");
        try (HikariDataSource pool = pool("set statement_timeout = '3s'");
                Node node = new Node(pool, items(SLEEPING)).settled()) {
            database.execute("update item set name = 'new', n = case id when 3 then 600 else 0 end");

            assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
            assertThat(node.documents.failures(10)).containsOnlyKeys("3");
            assertThat(node.documents.failures(10).get("3")).contains("statement_timeout");
            assertThat(database.column("select id from store where document <> '\"new\"'"))
                    .containsExactly("3");

            database.execute("update item set n = 0");
            node.applied();
            assertThat(Node.stored(database)).containsEntry("3", "\"new\"");
        } finally {
            database.execute("drop function postpone cascade");
        }
    }

    /** The time limit of a load must spare an application that sets a short timeout for its HTTP handlers. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_document_may_take_longer_than_the_handler_timeout(boolean loader) {
        database.execute("update item set n = 1.5 where id = 3");
        Documents query = items(SLEEPING);
        Documents items = !loader
                ? query
                : Documents.of("item")
                        .loader("select id from item", SlowDocumentTest::render)
                        .table("item", "id")
                        .installTriggers();
        try (HikariDataSource pool = database.pool(6);
                Node node = new Node(pool, items, builder -> builder.settings(SHORT_HANDLERS)).settled()) {
            assertThat(node.documents.failures(10)).isEmpty();
            assertThat(Node.stored(database)).hasSize(8);

            database.execute("update item set name = 'new'");
            node.applied();
            assertThat(Node.stored(database)).containsEntry("3", "\"new\"");
            if (!loader) {
                assertThat(node.fanout.status().isHealthy()).isTrue();
            }
        }
    }

    @Test
    void close_ends_while_a_query_hangs() {
        database.execute("update item set n = 600 where id = 3");
        String hanging = " from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep'";
        try (HikariDataSource pool = database.pool(6);
                Node node = new Node(pool, items(SLEEPING), builder -> builder.settings(SHORT_HANDLERS))) {
            Node.eventually(() -> assertThat(database.column(
                            "select pid" + hanging + " and query_start < clock_timestamp() - interval '2 s'"))
                    .isNotEmpty());

            assertTimeout(Duration.ofSeconds(45), node::close);
        } finally {
            database.execute("select pg_cancel_backend(pid)" + hanging);
        }
    }

    /** A hanging query fails its document after a minute, or after a longer {@code handlerTimeout}. */
    @ParameterizedTest
    @CsvSource({"2, 60", "60, 60", "300, 300"})
    void a_document_may_take_a_minute_or_a_longer_handler_timeout(int handlerTimeout, int limit) throws Exception {
        // Behaves like pg_sleep under a statement timeout, without the wait.
        database.execute("""
                create function take(seconds numeric) returns text language plpgsql as $$
                begin
                    if current_setting('statement_timeout')::interval between '1 ms' and seconds * interval '1 s' then
                        raise query_canceled;
                    end if;
                    return '';
                end $$;
                update item set n = %d + case id when 3 then -0.1 else 0.1 end where id in (3, 5)""".formatted(limit));
        Settings settings = Settings.defaults().handlerTimeout(Duration.ofSeconds(handlerTimeout));
        Documents items = items("take(n) || name");
        try (Node node = new Node(database.pool(6), items, builder -> builder.settings(settings)).settled()) {
            assertThat(node.documents.failures(10)).containsOnlyKeys("5");
            assertThat(database.column("select kind from fanout.document_problems"))
                    .contains("document_failed");
            assertThat(Node.stored(database)).hasSize(7);
        }
        if (limit == 60) {
            assertThat(failing(items.auditSource(database.dataSource()))).containsExactly("5");
        }
    }

    @Test
    void a_slow_page_fails_no_document() throws Exception {
        database.execute("update item set n = 0.13");

        assertThat(failing(items(SLEEPING).auditSource(database.dataSource()))).isEmpty();
    }

    @Test
    void a_lock_wait_fails_no_document() throws Exception {
        AuditSource source = items("name").auditSource(database.dataSource());
        assertThat(failing(source)).isEmpty();
        try (Connection migration = database.connect()) {
            migration.setAutoCommit(false);
            Sql.run(migration, "lock table item");

            assertThatThrownBy(() -> source.read(List.of(EntityRef.of("item", "1"))))
                    .hasStackTraceContaining("lock timeout");
        }
    }

    /** HikariCP closes a connection after SQLSTATE 0A000. */
    @Test
    void a_value_whose_error_closes_the_connection_fails_one_document() {
        database.execute(
                "insert into item select i, 'old', 0 from generate_series(9, 64) i; update item set n = 'NaN' where id = 60");
        try (HikariDataSource pool = database.pool(6);
                Node node = new Node(pool, items("n::int")).settled()) {
            assertThat(node.documents.failures(10)).containsOnlyKeys("60");
            assertThat(Node.stored(database)).hasSize(63);
        }
    }

    @Test
    void a_resource_limit_or_a_syntax_error_in_a_value_fails_one_document() throws Exception {
        database.execute("update item set n = 1000000 where id = 3; update item set name = 'a & &' where id = 5");
        try (HikariDataSource pool = pool("set temp_file_limit = 0; set work_mem = '64kB'")) {
            assertThat(failing(items("name::tsquery::text || (select count(*) from generate_series(1, n::int))")
                            .auditSource(pool)))
                    .containsExactly("3", "5");
        }
    }

    private static Map<String, String> render(List<String> ids, Connection tx) throws SQLException {
        String query = "select id, render(name, n) from item where id = any(?::int[])";
        return Sql.query(tx, query, row -> Map.entry(row.getString(1), row.getString(2)), ids).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static List<String> failing(AuditSource source) throws Exception {
        List<AuditSource.Row> rows = source.rows(null, 100).items();
        assertThat(rows).hasSize(8);
        return rows.stream()
                .filter(row -> row.value() == null)
                .map(row -> row.entity().id())
                .toList();
    }

    /** The function is declared stable, so that listing the ids does not call it. */
    private Documents items(String value) {
        database.execute("create or replace function render(name text, n numeric) returns jsonb stable language plpgsql"
                + " as $$ begin return to_jsonb(" + value + "); end $$");
        return Documents.of("item")
                .query("select id, render(name, n) as document from item")
                .table("item", "id")
                .installTriggers();
    }

    private HikariDataSource pool(String settings) {
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(database.dataSource());
        pool.setMaximumPoolSize(6);
        pool.setConnectionInitSql(settings);
        return pool;
    }
}
