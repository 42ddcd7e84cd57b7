// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

/** Changes the tables of one running definition in every way, and compares the store with the view after each test. */
@FanoutTest
@Tag("long")
class ChangesTest {

    private static TestDatabase database;
    private static HikariDataSource pool;
    private static Node node;

    @BeforeAll
    static void start(TestDatabase shared) {
        database = shared;
        Node.reset(database);
        Shop.create(database, 300);
        pool = database.pool(6);
        node = new Node(pool, Shop.documents().pageSize(40)).settled();
    }

    @AfterAll
    static void stop() {
        node.close();
        pool.close();
    }

    @AfterEach
    void the_store_equals_the_view() {
        node.applied();
        assertThat(Node.stored(database)).isNotEmpty().isEqualTo(Shop.expected(database));
        assertThat(node.documents.state().documents()).isEqualTo(database.number("select count(*) from store"));
        assertThat(node.problemKinds()).isEmpty();
    }

    @Test
    void a_renamed_parent_reaches_its_documents_over_two_hops() {
        database.execute("update maker set name = 'renamed' where id = 1");
        node.applied();
        assertThat(database.number("select count(*) from store where document ->> 'maker' = 'renamed'"))
                .isGreaterThan(40);
    }

    @Test
    void moves_key_changes_cascades_and_partitions_are_seen() {
        for (String statement : List.of(
                "update product_tag set product_id = 21, tag_id = 9 where product_id = 20",
                "update product set id = 1022 where id = 22",
                "delete from brand where id = 10",
                "delete from tag where id = 3",
                "update review_0 set stars = stars + 1",
                "update review set id = id + 1, product_id = 24 where id = 23",
                "update product set listed = false where id = 25",
                "insert into product (id, name) values (26, 'upserted'), (1026, 'new') on conflict (id) do update set name = excluded.name",
                "insert into review select i, 1, 27 from generate_series(1, 50) i",
                "truncate product_tag")) {
            database.execute(statement);
            node.applied();
            assertThat(Node.stored(database)).as(statement).isEqualTo(Shop.expected(database));
        }
    }

    @Test
    void rows_from_copy_become_documents() throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            CopyManager copy = connection.unwrap(PGConnection.class).getCopyAPI();
            copy.copyIn("copy product (id, name) from stdin csv", new StringReader("9001,copied\n9002,copied\n"));
            node.applied();
            assertThat(Node.stored(database)).containsKeys("9001", "9002");
            copy.copyIn("copy review from stdin csv", new StringReader("9001,3,9001\n9002,4,9001\n"));
        }
        node.applied();
        assertThat(Node.stored(database).get("9001")).contains("\"stars\": 7");
    }

    @Test
    void a_bulk_statement_records_a_thousand_keys_per_change() throws SQLException {
        assertThat(
                        recorded(
                                "insert into product (id, name, listed) select i, 'bulk', i % 50 = 0 from generate_series(5001, 7500) i"))
                .isEqualTo(3);
    }

    @Test
    void an_unused_column_records_no_change_and_an_equal_document_no_event() throws SQLException {
        long documents = events("product");
        assertThat(recorded("update product set views = views + 1, name = name"))
                .isZero();

        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Sql.script(
                    tx,
                    "update product set name = name || '!' where id = 1; update product set name = rtrim(name, '!') where id = 1");
            tx.commit();
        }
        node.documents.refresh();
        node.settled();
        assertThat(events("product")).isEqualTo(documents);

        node.documents.republish(List.of(1, "not a number"));
        node.settled();
        assertThat(events("product")).isEqualTo(documents + 1);
    }

    @Test
    void a_caller_waits_for_one_document() {
        database.execute("update product set name = 'awaited' where id = 2; delete from product where id = 3");
        assertThat(node.documents.awaitApplied("store", 2, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(Node.stored(database).get("2")).contains("awaited");
        assertThat(node.documents.awaitApplied("store", 3, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(Node.stored(database)).doesNotContainKey("3");
        assertThat(node.documents.awaitApplied("store", -1, Node.PATIENCE)).isEqualTo(Applied.FILTERED);
    }

    @Test
    void a_role_without_grants_on_fanout_keeps_writing() throws SQLException {
        String role = "writer_" + UUID.randomUUID().toString().replace("-", "");
        database.execute("create role " + role + "; grant select, update on product to " + role);
        try (Connection connection = database.connect()) {
            Sql.script(connection, "set role " + role + "; update product set name = 'by another role' where id = 4");
        } finally {
            database.execute("drop owned by " + role + "; drop role " + role);
        }
    }

    @Test
    void writers_neither_wait_nor_fail_at_any_isolation_level() throws SQLException {
        for (String level : List.of("read committed", "repeatable read", "serializable")) {
            try (Connection first = database.connect();
                    Connection second = database.connect()) {
                for (Connection tx : List.of(first, second)) {
                    tx.setAutoCommit(false);
                    Sql.script(
                            tx,
                            "set transaction isolation level " + level + "; set local lock_timeout = '20s'; select 1");
                }
                // A change that commits after both snapshots were taken.
                database.execute("insert into review values (2, 3, 5)");
                for (int round = 0; round < 2; round++) {
                    Sql.run(first, "insert into review values (?, 1, 5)", round);
                    Sql.run(second, "insert into review values (?, 2, 5)", round);
                }
                first.commit();
                second.commit();
            }
        }
    }

    /** Commits a statement, and returns how many changes it recorded. */
    private static int recorded(String statement) throws SQLException {
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Sql.script(tx, statement);
            int changes = Sql.texts(tx, "select dependency from fanout.document_change where xid = txid_current()")
                    .size();
            tx.commit();
            return changes;
        }
    }

    /** Leaves out the barriers of waits. */
    private static long events(String stream) {
        return database.number(
                "select count(*) from fanout.event e join fanout.stream s on s.no = any (e.streams) where s.name = ? and e.type <> 'barrier'",
                stream);
    }
}
