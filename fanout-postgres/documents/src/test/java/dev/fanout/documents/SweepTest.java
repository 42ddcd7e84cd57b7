// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.WakeMode;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sweep repairs and reports what no recorded change explains, and nothing else. */
@FanoutTest
@Tag("long")
class SweepTest {

    private static final String QUERY = "select id, to_jsonb(100 / n) as document from item";

    private final TestDatabase database;

    SweepTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        Node.reset(database);
        database.execute(
                "create table item (id int primary key, n int default 1, until timestamptz default 'infinity');"
                        + " insert into item select generate_series(1, 200)");
    }

    @Test
    void unrecorded_writes_are_repaired_and_reported_for_a_while() {
        try (Node node = start(items(QUERY))) {
            executeUnseen(
                    "update item set n = 2 where id = 1; delete from item where id = 2; insert into item values (0)");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Node.rows(database, QUERY)));
            awaitPasses(2);
            assertThat(node.documents.sweepRepairs()).isEqualTo(3);
            assertThat(node.documents.sweepAge()).isPresent();
            assertThat(problems(node)).containsExactly("document_drift");

            database.execute("update fanout.document_sweep set drift_at = drift_at - interval '10 minutes'");
            assertThat(problems(node)).isEmpty();
        }
    }

    @Test
    void a_loader_is_swept_by_default_unless_its_budget_is_0() {
        database.execute("create table label (name text); insert into label values ('old')");
        AtomicInteger paidCalls = new AtomicInteger();
        Documents paid = labelled("paid", paidCalls).sweepBudget(0);
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(database.pool(4)));
        DocumentStream unswept = paid.declare(builder);
        try (Fanout<Connection> other = builder.build();
                Node node = new Node(database.pool(6), labelled("item", new AtomicInteger())).settled()) {
            unswept.open(other);
            other.start();
            Node.eventually(() -> assertThat(unswept.state().backfilled()).isTrue());
            int backfill = paidCalls.get();

            database.execute("update label set name = 'new'");

            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Map.of("1", "\"new\"")));
            assertThat(problems(node)).contains("document_drift");
            assertThat(paidCalls).hasValue(backfill);
        }
    }

    /** Returns a loader that reads a table which it does not declare. */
    private static Documents labelled(String name, AtomicInteger calls) {
        return Documents.of(name)
                .loader("select id from item where id = 1", (ids, tx) -> {
                    calls.incrementAndGet();
                    return Map.of(
                            "1",
                            Sql.texts(tx, "select to_jsonb(name) from label").get(0));
                })
                .table("item", "id")
                .installTriggers();
    }

    @Test
    void a_repair_wakes_the_local_relay_after_a_slow_commit() {
        Settings noPolls = Settings.defaults().wakeMode(WakeMode.NEVER).pollInterval(Duration.ofMinutes(10));
        try (Node node = new Node(database.pool(6), items(QUERY), builder -> builder.settings(noPolls))) {
            node.settled();
            // The periodic check would notice the repair and wake the relay too, so the slow commit also breaks that
            // check.
            database.execute("""
                    create function slow() returns trigger language plpgsql as $$ begin
                        alter table if exists fanout.document_missed rename to hidden;
                        perform pg_sleep(0.1);
                        return null;
                    end $$;
                    create constraint trigger slow after update of drift_at on fanout.document_sweep initially deferred
                        for each row when (new.drift_at is distinct from old.drift_at) execute function slow()""");

            executeUnseen("update item set n = 2 where id = 1");

            Node.eventually(() -> assertThat(Node.stored(database)).containsEntry("1", "50"));
        } finally {
            database.execute("drop function if exists slow cascade;"
                    + " alter table if exists fanout.hidden rename to document_missed");
        }
    }

    @Test
    void an_erased_document_stays_erased_and_a_failing_one_is_reported() {
        try (Node node = start(items(QUERY))) {
            node.fanout.erase(EntityRef.of("item", "1"));
            executeUnseen("update item set n = 0 where id = 2");
            awaitPasses(2);
            assertThat(problems(node)).containsExactly("document_failed");
            assertThat(Node.stored(database)).hasSize(199).doesNotContainKey("1");
        }
    }

    @Test
    void a_sweep_that_cannot_list_the_ids_is_reported_until_it_can() {
        try (Node node = start(items(QUERY + " where 100 / n > 0"))) {
            executeUnseen("insert into item values (0, 0)");
            Node.eventually(() -> assertThat(problems(node)).containsExactly("document_sweep"));
            assertThat(sweepRemedy()).startsWith("Correct the query");

            executeUnseen("delete from item where id = 0");
            Node.eventually(() -> assertThat(problems(node)).isEmpty());
        }
    }

    @Test
    void a_sweep_that_waits_for_a_lock_does_not_blame_the_query() throws SQLException {
        try (Node node = start(items(QUERY + " where pg_advisory_xact_lock_shared(7)::text = ''"));
                Connection holder = database.connect();
                Statement statement = holder.createStatement()) {
            statement.execute("select pg_advisory_lock(7)");
            Node.eventually(() -> assertThat(problems(node)).contains("document_sweep"));
            assertThat(sweepRemedy()).contains("cannot get a lock").doesNotContain("query");
        }
    }

    @Test
    void the_deletion_limit_applies_to_rows_that_vanish_near_the_end_of_a_pass() {
        try (Node node = start(items(QUERY))) {
            awaitPasses(1);
            node.applied();
        }
        executeUnseen("delete from item where id > 50; update fanout.document_sweep set after_id = '85'");
        try (Node node = start(items(QUERY).pageSize(30))) {
            awaitPasses(3);
            assertThat(Node.stored(database)).hasSize(200);
            assertThat(node.documents.confirmDeletions()).isEqualTo(150);
            node.applied();
            assertThat(Node.stored(database)).hasSize(50);
        }
    }

    @Test
    void changes_behind_a_paused_resolver_are_not_drift() {
        try (Node node = start(items(QUERY))) {
            node.pause(database, "item.resolver");
            database.execute("update item set n = 2 where id = 1; delete from item where id = 2");
            assertWaitsFor(node, "item.resolver");
        }
    }

    @Test
    void events_behind_a_paused_child_are_not_drift() throws Exception {
        Documents items = Documents.of("item")
                .query(QUERY)
                .events("edits", event -> List.of(1, 2))
                .sweepBudget(1);
        try (Node node = new Node(database.pool(6), items, builder -> builder.stream("edits", s -> s.entities("edit")))
                .settled()) {
            node.pause(database, "item.from.edits");
            node.fanout.inTransaction(tx ->
                    node.fanout.append(tx, Append.to(EntityRef.of("edit", "1")).eventJson("edited", "{}")));
            database.execute("update item set n = 2 where id <= 2");
            assertWaitsFor(node, "item.from.edits");
        }
    }

    @Test
    void the_passing_of_time_is_repaired_without_a_drift_warning() {
        try (Node node = start(items(QUERY + " where until > now()"))) {
            database.execute("update item set until = now() + interval '500 ms' where id = 1");
            Node.eventually(() -> assertThat(Node.stored(database)).hasSize(199));
            assertThat(problems(node)).containsExactly("document_clock");
        }
    }

    @Test
    void content_that_differs_on_every_load_is_reported_and_not_published() {
        Documents items = items(
                "select id, to_jsonb(case id when 1 then now()::text else floor(20 * random())::text end) as document from item");
        try (Node node = start(items.unwatched("now"))) {
            awaitPasses(1);
            assertThat(problems(node)).containsExactly("document_unstable");
            assertThat(node.documents.sweepRepairs()).isZero();
        }
    }

    @Test
    void content_that_differs_in_every_pass_is_published_twice() {
        try (Node node = start(loaded((id, batch) -> id.equals("1") ? pass() + 1 : 0))) {
            awaitPasses(5);
            assertThat(problems(node)).contains("document_unstable");
            assertThat(node.documents.sweepRepairs()).isEqualTo(2);
        }
    }

    @Test
    void content_that_depends_on_the_batch_is_not_drift() {
        try (Node node = start(loaded((id, batch) -> batch.size() == 1 ? 1 : 0))) {
            database.execute("update item set n = 2 where id = 1");
            node.applied();
            awaitPasses(4);
            assertThat(problems(node)).containsExactly("document_unstable");
            assertThat(node.documents.sweepRepairs()).isZero();
        }
    }

    @Test
    void a_paused_sweep_resumes_and_finds_many_composite_ids_with_tenants() {
        String query =
                "select id::text collate \"POSIX\" as code, id, 't' || n as tenant, to_jsonb(id) as document from item";
        Documents items = Documents.of("item")
                .query(query)
                .idColumns("code", "id")
                .table("item", "id", "select i::text, i from unnest(?::int[]) i")
                .installTriggers()
                .pageSize(30)
                .sweepBudget(1);
        try (Node node = start(items)) {
            node.pause(database, "item.refresher");
            executeUnseen("insert into item select generate_series(201, 260); update item set n = 2 where id = 1");
            node.applied();
            assertThat(node.documents.sweepRepairs()).isZero();

            node.fanout.children().resume("item.refresher");
            Node.eventually(() -> assertThat(Node.stored(database)).hasSize(260).containsKeys("t2/1:1", "t1/260:260"));
        }
    }

    @Test
    void a_migration_or_a_disabled_trigger_is_not_drift() {
        try (Node node = start(items(QUERY))) {
            node.pause(database, "item.resolver");
            database.execute(
                    "alter table item disable trigger user; update item set n = 2 where id = 1; alter table item enable trigger user");
            // A repair that is still running would publish the migrated row, and leave 199 suspects.
            Node.eventually(() -> assertThat(number("repairs")).isOne());
            database.execute("alter table item alter n type int using n + 3");
            Node.eventually(() -> assertThat(number("cardinality(suspects)")).isEqualTo(200));
            node.fanout.children().resume("item.resolver");
            node.applied();
            awaitPasses(1);
            assertThat(problems(node)).isEmpty();
        }
    }

    private void assertWaitsFor(Node node, String child) {
        Node.eventually(() -> assertThat(number("cardinality(suspects)")).isEqualTo(2));
        Awaitility.await()
                .during(Duration.ofMillis(500))
                .atMost(Node.PATIENCE)
                .until(() -> number("cardinality(suspects)") == 2);
        node.fanout.children().resume(child);
        awaitPasses(1);
        assertThat(problems(node)).isEmpty();
        assertThat(node.documents.sweepRepairs()).isZero();
    }

    private static Documents items(String query) {
        return watched(Documents.of("item").query(query));
    }

    private static Documents loaded(ToLongBiFunction<String, List<String>> content) {
        return watched(Documents.of("item")
                .loader(
                        "select id from item",
                        (ids, tx) -> ids.stream()
                                .collect(Collectors.toMap(id -> id, id -> "[" + content.applyAsLong(id, ids) + "]"))));
    }

    private static Documents watched(Documents items) {
        return items.table("item", "id").installTriggers().sweepBudget(1);
    }

    private Node start(Documents items) {
        Node node = new Node(database.pool(6), items);
        node.documents.awaitApplied("store", Node.PATIENCE);
        return node;
    }

    /** The barrier of the wait makes the monitor store the warnings. */
    private Set<String> problems(Node node) {
        node.documents.awaitApplied("store", Node.PATIENCE);
        return Node.rows(database, "select kind, cause from fanout.document_problems")
                .keySet();
    }

    private String sweepRemedy() {
        return database.text("select remedy from fanout.document_problems where kind = 'document_sweep'");
    }

    private void awaitPasses(int passes) {
        long target = pass() + passes;
        Node.eventually(() -> assertThat(pass())
                .as(() -> Node.rows(database, "select definition, s from fanout.document_sweep s")
                        .toString())
                .isGreaterThanOrEqualTo(target));
    }

    private long pass() {
        return number("pass");
    }

    private long number(String column) {
        return Long.parseLong(database.text("select coalesce(max(" + column + "), 0) from fanout.document_sweep"));
    }

    private void executeUnseen(String sql) {
        database.execute("set session_replication_role = replica; " + sql + "; reset session_replication_role");
    }
}
