// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.postgres.Doctor;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Breaks a running definition. These tests take long because a node checks it only every five seconds. */
@FanoutTest
@Tag("long")
class ProblemsTest {

    private final TestDatabase database;

    ProblemsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 30);
    }

    @Test
    void faulty_triggers_and_a_dropped_index_are_reported_and_missed_changes_are_repaired() {
        database.execute(Shop.documents().triggerSql(database.dataSource()));
        Documents withoutInstallation =
                Shop.watch(Documents.of("product").sweepBudget(0).view("product_search"));
        try (Node node = new Node(database.pool(6), withoutInstallation).settled()) {
            String function = database.text(
                    "select tgfoid::regproc::text from pg_trigger where tgname like 'fanout_product_maker%' limit 1");
            database.execute("alter table brand disable trigger user; drop function " + function
                    + " cascade; drop index product_tag_tag;"
                    + " update brand set name = 'unseen'; update maker set name = 'unseen'");
            database.execute(Shop.VIEW.replace("'name', p.name", "'name', p.name, 'views', p.views"));
            Node.eventually(
                    () -> assertThat(node.problemKinds()).containsExactly("document_trigger", "document_lookup"));
            assertThat(node.fanout.status().isHealthy()).isFalse();
            Node.eventually(() -> assertThat(String.join("\n", findings()))
                    .contains("public.brand are disabled", "public.maker are missing", "public.product are outdated")
                    .contains("the lookup of table tag reads all of product_tag"));

            database.execute(Shop.documents().triggerSql(database.dataSource()));
            database.execute("alter table brand enable trigger user; create index on product_tag (tag_id)");
            Node.eventually(() -> assertThat(node.problemKinds()).isEmpty());
            assertThat(findings()).isEmpty();
            awaitEqual(node);

            for (String unseen : List.of(
                    "alter table tag disable trigger user; update tag set name = 'unseen'; alter table tag enable trigger user",
                    "truncate review_0",
                    "alter table review detach partition review_1",
                    "alter table review attach partition review_1 for values with (modulus 2, remainder 1)")) {
                database.execute(unseen);
                assertThat(Node.stored(database)).as(unseen).isNotEmpty();
                awaitEqual(node);
            }
        }
    }

    @Test
    void a_failing_document_is_reported_without_its_data_and_the_others_continue() {
        database.execute(
                "create table item (id int, amount text); insert into item select i, '1' from generate_series(1, 9) i");
        Documents items = Documents.of("item")
                .sweepBudget(0)
                .query("select id, to_jsonb(repeat('x', amount::int)) as document from item")
                .table("item", "id")
                .installTriggers();
        try (Node node = new Node(database.pool(6), items).settled()) {
            database.execute("update item set amount = case id when 1 then 'secret' when 2 then '2000000' else '2' end;"
                    + " insert into item values (3, '3')");
            assertThat(node.documents.awaitApplied("store", 1, Node.PATIENCE)).isEqualTo(Applied.PARKED);
            assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
            Map<String, String> failures = node.documents.failures(10);
            assertThat(failures).containsOnlyKeys("1", "2", "3");
            assertThat(failures.get("1")).contains("22P02").doesNotContain("secret");
            assertThat(failures.get("2")).contains("bytes");
            assertThat(failures.get("3")).contains("several rows");
            assertThat(Node.stored(database)).containsEntry("1", "\"x\"").containsEntry("4", "\"xx\"");
            Node.eventually(() -> assertThat(node.problemKinds()).containsExactly("document_failed"));

            // No trigger sees this correction, so only the retry can find it.
            database.execute("set session_replication_role = replica; update item set amount = '4' where id < 3;"
                    + " delete from item where id = 3; reset session_replication_role");
            Node.eventually(() -> assertThat(node.problemKinds()).isEmpty());
            node.applied();
            assertThat(Node.stored(database)).containsEntry("1", "\"xxxx\"").doesNotContainKey("3");
        }
    }

    @Test
    void the_remedy_of_a_failed_document_does_not_wait_for_the_backoff() {
        database.execute("create table item (id int primary key); create table divisor as select 1 as n");
        Documents items = Documents.of("item")
                .sweepBudget(0)
                .query("select id, to_jsonb(id / n) as document from item, divisor")
                .unwatched("divisor")
                .installTriggers();
        try (Node node = new Node(database.pool(6), items).settled()) {
            database.execute("update divisor set n = 0; insert into item values (2)");
            Node.eventually(() -> assertThat(node.problemKinds()).containsExactly("document_failed"));
            String remedy = database.text("select remedy from fanout.document_problems");
            database.execute(
                    "update fanout.document_failure set attempts = 9, retry_at = now() + interval '20 minutes'; update divisor set n = 1");

            database.execute(remedy.substring(remedy.indexOf("select ")));

            await().atMost(Duration.ofSeconds(30))
                    .until(() -> node.problemKinds().isEmpty());
            assertThat(Node.stored(database)).containsEntry("2", "2");
        }
    }

    @Test
    void a_refresh_that_would_empty_the_store_waits_for_confirmation() {
        try (Node node = new Node(database.pool(6), Shop.documents().pageSize(7)).settled()) {
            database.execute(Shop.VIEW + " and p.id < 3");
            Node.eventually(() -> assertThat(node.problemKinds()).containsExactly("document_deletions"));
            assertThat(node.documents.state().heldDeletions()).isEqualTo(28);
            assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
            assertThat(Node.stored(database)).hasSize(30);
            assertThat(database.number("select fanout.confirm_document_deletions('product')"))
                    .isEqualTo(28);
            node.settled();
            assertThat(Node.stored(database)).containsOnlyKeys("1", "2");
        }
    }

    @Test
    void refreshes_are_requested_in_java_and_in_sql_and_a_wrong_one_is_refused() {
        try (Node node = new Node(database.pool(6), Shop.documents()).settled()) {
            database.execute("set session_replication_role = replica; update product set name = 'unseen';"
                    + " delete from product where id = 30; reset session_replication_role");
            node.documents.refreshWhere("id <= 2 and document ? 'name'");
            database.text("select fanout.refresh_documents('product', ids => array['3'])");
            node.settled();
            assertThat(database.column("select id from store where document ->> 'name' = 'unseen' order by 1"))
                    .containsExactly("1", "2", "3");
            assertThatThrownBy(() -> node.documents.refreshWhere("nr = 1"))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> database.text("select fanout.refresh_documents('typo')"))
                    .hasStackTraceContaining("Stored definitions: {product}");

            assertThatThrownBy(() -> database.text("select fanout.refresh_documents('product', condition => 'nr = 1')"))
                    .hasStackTraceContaining("\"nr\" does not exist");
            database.text("select fanout.refresh_documents('product')");
            node.settled();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
        }
    }

    private void awaitEqual(Node node) {
        Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
        node.settled();
    }

    private List<String> findings() {
        return Doctor.of(database.dataSource(), "fanout").examine().stream()
                .filter(finding -> finding.check() == Doctor.Check.DOCUMENTS)
                .map(Doctor.Finding::problem)
                .toList();
    }
}
