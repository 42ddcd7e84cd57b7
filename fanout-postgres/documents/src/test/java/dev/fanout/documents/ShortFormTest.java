// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs definitions whose tables and lookups are derived. */
@FanoutTest
@Tag("long")
class ShortFormTest {

    private static final Documents PRODUCTS =
            Documents.of("product").view("product_search").sweepBudget(0);

    private final TestDatabase database;

    ShortFormTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 20);
    }

    @Test
    void the_triggers_of_declared_tables_serve_the_short_form() {
        database.execute("create table price as select id as brand_id, true as listed, 1 as amount from brand");
        addField("(select amount from price c where c.brand_id = p.brand_id and c.listed = p.listed)");
        for (List<String> key : List.of(List.of("brand_id", "listed"), List.of("listed", "brand_id"))) {
            String lookup =
                    "select id from product where %s = any(?) and %s = any(?)".formatted(key.get(0), key.get(1));
            database.execute(Shop.watch(PRODUCTS).table("price", key, lookup).triggerSql(database.dataSource()));
            try (Node node = start(PRODUCTS)) {
                assertFollows(
                        node,
                        "update maker set name = name || '!'",
                        "update tag set name = name || '!'",
                        "update price set amount = amount + 1");
            }
        }
    }

    @Test
    void a_wrong_key_a_missing_lookup_and_a_forgotten_use_are_harmless() {
        database.execute("alter table product add parent bigint default 1");
        addField("(select name from product o where o.id = p.parent)");
        try (Node node = start(PRODUCTS.table("review", "id")
                .table("brand", "id")
                .table("product", "id")
                .installTriggers())) {
            assertFollows(
                    node,
                    "insert into review values (99, 5, 3)",
                    "update brand set name = 'new' where id = 2",
                    "update product set name = 'new' where id = 1");
        }
    }

    @Test
    void a_lookup_leads_through_an_unwatched_table() {
        try (Node node = start(PRODUCTS.unwatched("brand").installTriggers())) {
            assertFollows(node, "update maker set name = 'new' where id = 1");
            assertThat(database.column("select table_name from fanout.document_source"))
                    .doesNotContain("brand");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_table_that_a_migration_adds_to_the_view_is_followed_or_reported(boolean installs) {
        database.execute(PRODUCTS.triggerSql(database.dataSource()));
        database.execute("create table stock as select id, 1 as amount from product");
        try (Node node = start(installs ? PRODUCTS.installTriggers() : PRODUCTS)) {
            addField("(select amount from stock s where s.id = p.id)");
            if (!installs) {
                assertReported(node, "document_trigger");
                database.execute(PRODUCTS.triggerSql(database.dataSource()));
            }
            node.applied();
            assertFollows(node, "update stock set amount = 2 where id = 1");

            addField("(select sum(amount) from stock)");
            assertReported(node, "document_definition");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete from setting", "truncate setting"})
    void a_settings_table_refreshes_all_documents_within_the_deletion_limit(String removal) {
        database.execute("create table setting as select 1 as rate, 1 as unused");
        database.execute(Shop.VIEW.replace("'name',", "'rate', rate, 'name',").replace("where p.listed", ", setting"));
        try (Node node = start(PRODUCTS.refreshAllOn("setting").installTriggers())) {
            assertFollows(node, "update setting set unused = 2", "update setting set rate = 2");
            assertThat(database.number("select last_value from fanout.document_job_no_seq"))
                    .isEqualTo(2);

            database.execute(removal);
            assertReported(node, "document_deletions");
            assertThat(Node.stored(database)).hasSize(20);

            database.execute("insert into setting values (3)");
            Node.eventually(() -> assertThat(node.documents.state().refreshes()).isZero());
            assertFollows(node, "delete from product");
        }
    }

    @Test
    void changes_share_a_refresh_that_has_not_started() {
        try (Node node = start(PRODUCTS.refreshAllOn("review").installTriggers())) {
            database.execute("alter table fanout.document_job alter not_before set default 'infinity'");
            for (int i = 0; i < 3; i++) {
                database.execute("update review set stars = stars + 1");
                Node.eventually(() -> assertThat(database.number("select count(*) from fanout.document_change"))
                        .isZero());
            }
            assertThat(node.documents.state().refreshes()).isOne();
        } finally {
            database.execute("alter table fanout.document_job alter not_before set default '-infinity'");
        }
    }

    private Node start(Documents definition) {
        return new Node(database.pool(4), definition).settled();
    }

    private void addField(String expression) {
        database.execute(Shop.VIEW.replace("'name',", "'added', " + expression + ", 'name',"));
    }

    private void assertFollows(Node node, String... changes) {
        for (String change : changes) {
            database.execute(change);
            node.applied();
            assertThat(Node.stored(database)).as(change).isEqualTo(Shop.expected(database));
        }
    }

    private void assertReported(Node node, String kind) {
        assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
        Node.eventually(() -> assertThat(database.column("select kind from fanout.document_problems"))
                .contains(kind));
    }
}
