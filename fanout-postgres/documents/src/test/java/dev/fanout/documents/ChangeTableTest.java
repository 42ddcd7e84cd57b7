// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Settings;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Records, takes and bounds the rows of the change table. */
@FanoutTest
@Tag("long")
class ChangeTableTest {

    /** Stores the unresolved changes as triggers did before the table existed. */
    static final String MOVE_TO_STREAM = """
            do $$ begin
                perform fanout.document_append('product.changes', dependency, to_jsonb(keys))
                   from (select * from fanout.document_change order by xid) c;
                delete from fanout.document_change;
            end $$""";

    private static final String TAKE = "select unnest(keys) from fanout.document_take_changes('d', ?)";

    private final TestDatabase database;

    ChangeTableTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        Node.reset(database);
    }

    @Test
    void late_commits_are_taken_across_full_batches() throws SQLException {
        try (Connection first = begin();
                Connection second = begin();
                Connection third = begin()) {
            Sql.script(first, "savepoint s; " + changes(1, 1));
            Sql.script(second, changes(2, 2));
            Sql.script(third, changes(3, 3));
            database.column(changes(4, 4));
            database.column(changes(5, 5));
            assertThat(database.column(TAKE, 1)).containsExactly("4");
            second.commit();
            third.commit();
            assertThat(database.column(TAKE, 1)).containsExactly("2");
            assertThat(database.column(TAKE, 9)).containsExactlyInAnyOrder("3", "5");
            first.commit();
            assertThat(database.column(TAKE, 9)).containsExactly("1");
        }
    }

    @Test
    void a_large_transaction_is_read_once_under_a_held_snapshot() throws SQLException {
        try (Connection holder = begin();
                Connection tx = begin()) {
            Sql.script(holder, "set transaction isolation level repeatable read; select txid_current()");
            database.column(changes(1, 20_050));
            assertThat(database.column(TAKE, 500)).hasSize(10_000);
            assertThat(database.column(TAKE, 500)).hasSize(10_000);

            assertThat(Sql.texts(tx, TAKE, 500)).hasSize(50);
            assertThat(Sql.texts(tx, TAKE, 500)).isEmpty();
            assertThat(Sql.texts(tx, "select changes from fanout.document_unresolved('d', 1)"))
                    .containsExactly("0");
            String read = "select pg_stat_get_xact_tuples_returned('fanout.document_change_order'::regclass)"
                    + " + pg_stat_get_xact_tuples_returned('fanout.document_change'::regclass)";
            assertThat(Long.parseLong(Sql.texts(tx, read).get(0))).isBetween(50L, 200L);
        }
    }

    @Test
    void transaction_ids_that_were_restored_from_another_cluster_hide_no_change() {
        database.execute("""
                insert into fanout.document_frontier values ('d', 7, 9000000000, '{}', 8999999999, now(), '3');
                insert into fanout.document_change values (9000000001, now(), 'd', 't', '{1}'), (4, now(), 'd', 't', '{2}')""");
        database.column(changes(3, 3));
        assertThat(database.column(TAKE, 9)).containsExactlyInAnyOrder("1", "2", "3");
        database.column(changes(4, 4));
        assertThat(database.column(TAKE, 9)).containsExactly("4");
    }

    @Test
    void writers_notify_unless_the_resolver_is_busy() throws SQLException {
        try (Connection writer = database.connect();
                Connection resolver = begin()) {
            Sql.script(
                    writer,
                    "listen fanout_changed_" + database.text("select lpad(to_hex(fanout.wake_key(0)), 16, '0')"));
            Sql.run(resolver, new Sql("fanout").get("take-changes"), true, "d", "d", 1);
            Sql.script(writer, changes(1, 3));
            assertThat(writer.unwrap(PGConnection.class).getNotifications()).isEmpty();
            resolver.commit();
            Sql.script(writer, changes(1, 3));
            boolean twoPhase = !"0".equals(database.text("show max_prepared_transactions"));
            assertThat(writer.unwrap(PGConnection.class).getNotifications())
                    .extracting(PGNotification::getParameter)
                    .isEqualTo(twoPhase ? List.of() : List.of("d"));
        }
    }

    @Test
    void a_notification_wakes_the_resolver() {
        assumeTrue("0".equals(database.text("show max_prepared_transactions")), "triggers notify");
        Shop.create(database, 5);
        Settings noPolls = Settings.defaults().pollInterval(Duration.ofHours(1));
        try (Node node = new Node(database.pool(6), Shop.documents(), builder -> builder.settings(noPolls))) {
            node.settled();
            database.execute("update product set name = 'announced' where id = 1");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
        }
    }

    @Test
    void a_backlog_without_a_resolver_is_collapsed_and_reported() {
        database.execute(
                "insert into fanout.document_change select 4, now() - interval '6 minutes', 'd', 't', '{1}' from generate_series(1, 105000)");
        Shop.create(database, 1);
        Settings quick = Settings.defaults().reconcileInterval(Duration.ofMillis(20));
        try (Node node = new Node(database.pool(6), Shop.documents(), builder -> builder.settings(quick))) {
            Node.eventually(() -> assertThat(node.problemKinds()).contains("document_orphaned"));
        }
        assertThat(database.column(
                        "select dependency || ' ' || count(*) from fanout.document_change group by dependency"))
                .containsExactlyInAnyOrder("t 95000", "unreadable 1");
    }

    @Test
    void a_paused_resolver_lags_and_then_resolves_rows_and_events_without_a_barrier() {
        Shop.create(database, 5);
        try (Node node = new Node(database.pool(6), Shop.documents()).settled()) {
            node.pause(database, "product.resolver");
            database.execute("update product set name = 'an event' where id = 1");
            database.execute(MOVE_TO_STREAM);
            database.execute("update product set name = 'a row' where id = 2");
            Node.eventually(() -> assertThat(node.fanout.status().allChildren())
                    .filteredOn(child -> child.child().equals("product.resolver"))
                    .extracting(child -> child.lag().events())
                    .containsExactly(2L));
            node.fanout.children().resume("product.resolver");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
        }
        database.execute("update product set name = 'no node runs' where id = 3");
        assertThat(database.number("select changes from fanout.document_status where late > '0'"))
                .isEqualTo(1);
    }

    @Test
    void an_ordinary_change_overtakes_an_import_row_by_row() {
        Shop.create(database, 5);
        try (Node node = new Node(database.pool(6), Shop.documents()).settled()) {
            node.pause(database, "product.refresher");
            database.execute(
                    "do $$ begin for i in 101 .. 1100 loop insert into product (id) values (i); end loop; end $$");
            database.execute("update product set name = 'ordinary' where id = 1");
            Node.eventually(() -> assertThat(Node.stored(database).get("1")).contains("ordinary"));
            assertThat(Node.stored(database)).hasSize(5);
            node.fanout.children().resume("product.refresher");
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
        }
    }

    @Test
    void a_batch_that_fails_keeps_its_changes_and_shows_its_cause() {
        Shop.create(database, 5);
        try (Node node = new Node(database.pool(6), Shop.documents())) {
            node.settled();
            database.execute("""
                    create function refuse() returns trigger language plpgsql as $$ begin raise disk_full; end $$;
                    create trigger refuse before insert on fanout.event execute function refuse();
                    update product set name = 'kept' where id = 1""");
            Node.eventually(() -> assertThat(database.column(
                            "select resource from fanout.lag where behind = 1 and last_error like '%disk_full%'"))
                    .contains("child/product.resolver/0"));
            database.execute("drop function refuse cascade");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
        }
    }

    @Test
    void polling_finds_a_prepared_transaction_that_commits_late() {
        try (var server = EmbeddedPostgres.builder()
                        .set("max_prepared_transactions", "2")
                        .set("default_transaction_isolation", "serializable")
                        .start();
                TestDatabase other = server.createDatabase()) {
            other.execute("create table store (id text primary key, document jsonb)");
            Shop.create(other, 5);
            try (Node node = new Node(other.pool(6), Shop.documents()).settled()) {
                other.execute("begin; update product set name = 'prepared' where id = 1; prepare transaction 'late'");
                other.execute("update tag set name = 'earlier' where id = 3");
                node.applied();
                other.execute("commit prepared 'late'");
                Node.eventually(() -> assertThat(Node.stored(other)).isEqualTo(Shop.expected(other)));
            }
        }
    }

    private Connection begin() throws SQLException {
        Connection tx = database.connect();
        tx.setAutoCommit(false);
        return tx;
    }

    private static String changes(int first, int last) {
        return "select count(fanout.document_changed('d', 't', array[i::text])) from generate_series(%d, %d) i"
                .formatted(first, last);
    }
}
