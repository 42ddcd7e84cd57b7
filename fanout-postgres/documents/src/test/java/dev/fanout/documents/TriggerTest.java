// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Applied;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that triggers let every write succeed, and that they serve several versions of a definition. */
@FanoutTest
@Tag("long")
class TriggerTest {

    private static final String WRITES =
            "insert into item values (7); update item set price = price + 1; delete from item where price is null";

    private final TestDatabase database;

    TriggerTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        Node.reset(database);
    }

    @Test
    void writes_succeed_whatever_happens_to_the_schema_or_to_the_rights_of_the_owner() throws SQLException {
        createTable(false);
        String owner = installWithRestrictedOwner();
        try (Connection writer = database.connect()) {
            writer.setAutoCommit(false);
            for (String damage : List.of(
                    "revoke usage on schema fanout from " + owner,
                    "revoke insert on fanout.document_change from " + owner,
                    "revoke execute on function fanout.document_changed from public",
                    "revoke execute on function fanout.document_wake_key from public",
                    "revoke execute on all functions in schema fanout from public",
                    "alter table fanout.document_change enable row level security",
                    "drop table fanout.document_change cascade",
                    "drop function fanout.document_changed",
                    "alter schema fanout rename to gone",
                    "drop schema fanout cascade; create schema fanout; grant usage on schema fanout to public")) {
                assertThat(recorded(writer, WRITES)).containsExactly("1", "2", "7");
                Sql.script(writer, damage + "; " + WRITES + "; truncate item");
                writer.rollback();
            }
        }
    }

    @Test
    void changes_that_the_owner_could_not_record_are_reported_and_refreshed() {
        createTable(false);
        String owner = installWithRestrictedOwner();
        String revoke = "revoke usage on schema fanout from " + owner + "; update item set price = price + 1;";
        String grant = "grant usage on schema fanout to " + owner;
        try (Node node = new Node(database.pool(6), items("price")).settled()) {
            database.execute(revoke);
            assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
            assertThat(database.column("select kind from fanout.document_problems"))
                    .containsExactly("document_trigger");
            database.execute(grant);
            node.applied();
            assertThat(Node.stored(database)).containsEntry("1", "[11]");

            database.execute(revoke + grant);
            node.applied();
            assertThat(Node.stored(database)).containsEntry("1", "[12]");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_session_with_cached_plans_records_keys_after_each_migration(boolean partitioned) throws SQLException {
        createTable(partitioned);
        install(items("price, name"));
        try (Connection writer = database.connect()) {
            Sql.script(writer, WRITES);
            for (String migration : List.of(
                    "alter price type numeric",
                    "alter id type text",
                    "alter name type json using null",
                    "rename name to title",
                    "drop title",
                    "add name int")) {
                database.execute("alter table item " + migration);
                assertThat(recorded(writer, WRITES)).as(migration).containsExactly("1", "2", "7");
            }
            database.execute("alter table item rename id to no");
            assertThat(recorded(writer, WRITES)).containsExactly("unreadable");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recording_takes_no_subtransaction_id(boolean partitioned) {
        createTable(partitioned);
        installWithRestrictedOwner();
        database.execute(WRITES);
        assertThat(database.number("select count(distinct xmin::text) from fanout.document_change"))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void virtual_columns_are_watched_through_their_base_columns(boolean partitioned) throws SQLException {
        assumeTrue(database.number("select current_setting('server_version_num')::int") >= 180_000);
        createTable(partitioned);
        install(items("item"));
        try (Connection writer = database.connect()) {
            Sql.script(writer, WRITES);
            database.execute("alter table item add gross int generated always as (price * 2) virtual,"
                    + " add code text generated always as ('#' || id::text) virtual");
            assertThat(recorded(writer, WRITES)).containsExactly("1", "2", "7");
            for (String columns : List.of("item", "gross")) {
                install(items(columns));
                assertThat(recorded(writer, WRITES)).containsExactly("1", "2", "7");
                assertThat(recorded(writer, "update item set price = price + 1 where id = 1"))
                        .containsExactly("1");
                assertThat(recorded(writer, "update item set price = price")).isEmpty();
            }
            Documents byCode = Documents.of("item")
                    .query("select code as id, to_jsonb(gross) as document from item")
                    .table("item", "code");
            install(byCode);
            assertThat(recorded(writer, WRITES)).containsExactly("#1", "#2", "#7");
            assertThat(recorded(writer, "update item set name = 'unused'")).isEmpty();
            try (Node node = new Node(database.pool(6), byCode).settled()) {
                database.execute("update item set id = 3 where id = 1");
                node.applied();
                assertThat(Node.stored(database)).containsOnlyKeys("#2", "#3");
                database.execute("alter table item alter code set expression as (id::text)");
                assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
            }
        }
    }

    @Test
    void a_start_widens_a_trigger_but_neither_narrows_it_nor_replaces_it_for_a_lookup() throws SQLException {
        createTable(false);
        String version = "select xmin::text from pg_proc where proname like 'fanout_item%'";
        install(items("price").table("item", "part", "select id from item where part = any(?)"));
        new Node(database.pool(6), items("name").installTriggers()).close();
        String widened = database.text(version);
        Documents restarted = items("price")
                .table("item", "part", "SELECT id FROM item WHERE part = ANY(?)")
                .installTriggers();
        try (Node node = new Node(database.pool(6), restarted)) {
            node.applied();
        }
        assertThat(database.text(version)).isEqualTo(widened);
        try (Connection writer = database.connect()) {
            assertThat(recorded(writer, "update item set name = 'new' where id = 1"))
                    .containsExactly("0", "1");
        }
    }

    private void createTable(boolean partitioned) {
        database.execute("create table item (id int, price int, name text, part int default 0)"
                + (partitioned ? " partition by list (part); create table item_0 partition of item default" : "")
                + "; insert into item values (1, 10), (2, 20)");
    }

    private static Documents items(String columns) {
        return Documents.of("item")
                .query("select id, jsonb_build_array(" + columns + ") as document from item")
                .table("item", "id");
    }

    private void install(Documents documents) {
        database.execute(documents.triggerSql(database.dataSource()));
    }

    private String installWithRestrictedOwner() {
        install(items("price"));
        String owner = database.text("select 'owner_' || txid_current()");
        database.execute(
                """
                create role %1$s;
                grant usage on schema fanout to %1$s;
                grant insert on fanout.document_change to %1$s;
                alter function %2$s owner to %1$s
                """.formatted(owner, database.text("select proname from pg_proc where proname like 'fanout_item%'")));
        return owner;
    }

    /** Returns the keys that the statements record, and the name of each change without keys. */
    private static List<String> recorded(Connection writer, String statements) throws SQLException {
        Sql.script(writer, "delete from fanout.document_change; " + statements);
        return Sql.texts(
                writer,
                "select distinct coalesce(k, dependency) from fanout.document_change left join unnest(keys) k on true order by 1");
    }
}
