// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Audits a table that documents feed against the application's tables. */
@FanoutTest
@Tag("long")
class AuditTest {

    private static final Audit QUICK =
            Audit.defaults().grace(Duration.ofMillis(100)).rowsPerSecond(100_000);

    private final TestDatabase database;
    private DataSource pool;

    AuditTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 40);
        pool = database.pool(8);
    }

    /** A query cannot be repaired, so all its repairs are new events, and its foreign entry stays. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void finds_and_repairs_planted_faults_while_writes_run(boolean storeRepairs) throws Exception {
        AuditedStore store = storeRepairs
                ? table()
                : AuditQuery.of(pool, "product", "table store").store();
        try (Node node = new Node(pool, Shop.documents(), QUICK.store(store)).settled()) {
            database.execute("delete from product where id = 7");
            node.applied();
            try (Writer writer = new Writer(
                    i -> database.execute("update product set name = ? where id = ?", "name " + i, 31 + i % 10))) {
                database.execute("""
                        delete from store where id = '1';
                        update store set document = document || '{"brand": "edited"}' where id = '2';
                        insert into store values ('foreign', '{}'), ('7', '{}');
                        set session_replication_role = replica;
                        update product set name = 'unseen' where id = 3;
                        delete from product where id = 4;
                        insert into product (id, name) values (99, 'unseen');
                        reset session_replication_role""");

                Node.eventually(() -> assertThat(pass(node.fanout))
                        .containsExactlyInAnyOrder(
                                "MISSING 1 []",
                                "DIFFERENT 2 [$.brand]",
                                "EXCESS foreign []",
                                "EXCESS 7 []",
                                "DIFFERENT 3 [$.name]",
                                "EXCESS 4 []",
                                "MISSING 99 []"));
                Node.eventually(() -> assertThat(node.problemKinds()).contains("audit_findings"));

                await(node.fanout, node.fanout.audits().repair("store", 7));
                writer.check();
            }
            node.applied();
            assertThat(database.execute("delete from store where id = 'foreign'"))
                    .isEqualTo(storeRepairs ? 0 : 1);

            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
            assertThat(pass(node.fanout)).isEmpty();
            node.fanout.rebuilds().start("store");
            node.fanout.rebuilds().await("store", Node.PATIENCE, progress -> {});
            assertThat(Node.stored(database)).as("the stream is repaired too").isEqualTo(Shop.expected(database));
        }
    }

    @Test
    void repairs_what_a_loader_reads_from_a_table_that_is_not_watched() {
        Documents forgetful = Documents.of("product")
                .sweepBudget(0)
                .loader(
                        "select id from product",
                        (ids, tx) -> Sql.query(
                                        tx,
                                        "select id, document from product_search where id = any(?::bigint[])",
                                        row -> Map.entry(row.getString(1), row.getString(2)),
                                        ids)
                                .stream()
                                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)))
                .table("product", "id")
                .installTriggers();
        try (Node node = new Node(pool, forgetful, QUICK.store(table()).repairUpTo(10)).settled()) {
            database.execute("update brand set name = 'renamed' where id = 1");

            pass(node.fanout);
            node.applied();

            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
            Node.eventually(() -> assertThat(
                            node.fanout.audits().find("store").orElseThrow().repaired())
                    .isEqualTo(4));
        }
    }

    @Test
    void unfinished_work_of_the_documents_is_no_finding() throws Exception {
        database.execute(
                "create table item (id int primary key, n int); insert into item select i, 1 from generate_series(1, 40) i");
        Documents items = Documents.of("product")
                .sweepBudget(0)
                .query("select id, to_jsonb(100 / n) as document from item")
                .table("item", "id")
                .pageSize(10)
                .installTriggers();
        try (Node node = new Node(pool, items, QUICK.store(table())).settled()) {
            database.execute("update item set n = 0 where id = 1");
            database.execute(
                    "set session_replication_role = replica; delete from item where id > 25; reset session_replication_role");
            node.documents.refresh();
            Node.eventually(() -> assertThat(node.documents.state())
                    .matches(state -> state.heldDeletions() == 15 && state.failing() == 1));
            node.fanout.children().pause("product.refresher");
            Node.eventually(() -> assertThat(
                            database.number(
                                    "select count(*) from fanout.lag where resource like 'child/product.refresher/%' and owner is not null"))
                    .isZero());
            database.execute("update item set n = 2 where id in (2, 3)");
            database.execute(
                    "set session_replication_role = replica; update item set n = 4 where id in (4, 5); reset session_replication_role");
            node.documents.refresh(List.of(4));

            assertThat(pass(node.fanout)).containsExactly("DIFFERENT 5 [$]");
        }
    }

    @Test
    void finds_documents_that_an_aggregate_over_other_rows_has_changed() {
        database.execute("create table item (id int primary key, n int); insert into item values (1, 1), (2, 1)");
        Documents shares = Documents.of("product")
                .sweepBudget(0)
                .query("select id, jsonb_build_object('total', (select sum(n) from item)) as document from item")
                .table("item", "id")
                .installTriggers();
        try (Node node = new Node(pool, shares, QUICK.store(table())).settled()) {
            database.execute("update item set n = 5 where id = 1");
            node.applied();

            assertThat(pass(node.fanout)).containsExactly("DIFFERENT 2 [$.total]");
        }
    }

    @Test
    void a_repair_does_not_publish_an_erased_document_again() {
        AuditedStore readOnly = AuditQuery.of(pool, "product", "table store").store();
        try (Node node = new Node(pool, Shop.documents(), QUICK.store(readOnly)).settled()) {
            node.fanout.erase(EntityRef.of("product", "1"));
            node.applied();
            database.execute("insert into store values ('1', '{}')");
            assertThat(pass(node.fanout)).containsExactly("EXCESS 1 []");

            await(node.fanout, node.fanout.audits().repair("store", 1));
            node.applied();

            assertThat(Node.stored(database)).containsEntry("1", "{}");
            Node.eventually(() -> assertThat(node.problemKinds()).contains("audit_repair_refused"));
        }
    }

    @Test
    void a_definition_is_the_source_of_a_shadow_audit_without_triggers() {
        database.execute("insert into store select id, document from product_search where id > 1");
        Audit audit = QUICK.store(table())
                .source(Documents.of("product").view("product_search").auditSource(pool));
        try (Fanout<Connection> fanout =
                Fanout.builder(PostgresStore.of(pool)).audit("store", audit).build()) {
            fanout.start();

            assertThat(pass(fanout)).containsExactly("MISSING 1 []");
            assertThat(database.number(
                            "select count(*) from pg_trigger where tgrelid = 'product'::regclass and not tgisinternal"))
                    .isZero();
        }
    }

    private AuditedStore table() {
        return AuditQuery.table(pool, "product", "store").store();
    }

    /** Runs a pass, and returns its findings. */
    private static List<String> pass(Fanout<Connection> fanout) {
        Node.eventually(() -> assertThat(fanout.audits().find("store")).isPresent());
        await(fanout, fanout.audits().run("store"));
        return fanout.audits().findings("store", 100).stream()
                .map(finding -> finding.kind() + " " + finding.key() + " " + finding.fields())
                .toList();
    }

    private static void await(Fanout<Connection> fanout, long pass) {
        Node.eventually(() -> assertThat(fanout.audits().find("store").orElseThrow())
                .matches(audit -> audit.lastPass().map(Audits.Pass::number).orElse(0L) >= pass));
    }
}
