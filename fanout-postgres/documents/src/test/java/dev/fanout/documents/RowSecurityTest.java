// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.internal.analysis.RowPolicies;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs documents with a restricted role, which {@code $app} stands for. */
@FanoutTest
@Tag("long")
class RowSecurityTest {

    private static final String QUERY = "select id, to_jsonb(name) as document from item";
    private static final Documents ITEMS = Documents.of("item").query(QUERY).table("item", "id");
    private static final String POLICY = "alter table item enable row level security;"
            + " create policy tenant on item using (name = current_setting('app.org', true));";

    /** Shows every row to a connection without a tenant. */
    private static final String OPEN_POLICY = "alter table item enable row level security; create policy tenant on item"
            + " using (nullif(current_setting('app.org', true), '') is null or name = current_setting('app.org', true));";

    /** Makes fanout check the policies itself, instead of turning {@code row_security} off. */
    private static final String UNRELATED_POLICY = "create policy everything on plain using (true);";

    private static final String PADDING =
            "insert into item select i, repeat('x', 1000) from generate_series(21, 21000) i;";

    private final TestDatabase database;
    private final String role = "app_" + UUID.randomUUID().toString().replace("-", "");
    private final HikariDataSource pool = new HikariDataSource();

    RowSecurityTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        execute("""
                create role $app;
                create table item (id int primary key, name text) partition by range (id);
                create table item_rest partition of item default;
                insert into item select i, 'old' from generate_series(1, 20) i;
                create table plain as select id from item;
                create view listing as %s;
                create function name_of(int) returns jsonb language plpgsql stable
                    as 'begin return (select to_jsonb(name) from item where id = $1); end';
                create view computed as select id, name_of(id) as document from plain;
                grant all on all tables in schema public, fanout to $app;
                grant all on all sequences in schema fanout to $app;
                grant all on all functions in schema fanout to $app;
                grant usage on schema fanout to $app
                """.formatted(QUERY));
        pool.setDataSource(database.dataSource());
        pool.setConnectionInitSql("set role " + role);
        pool.setMaximumPoolSize(5);
        pool.setMinimumIdle(0);
    }

    @AfterEach
    void dropRole() {
        pool.close();
        execute("drop owned by $app cascade; drop role $app");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            query      | true  | ''
            query      | false | alter role $app bypassrls
            query      | false | alter table item owner to $app
            query      | true  | alter table item owner to $app, force row level security
            query      | false | create policy a on item to $app using (true)
            query      | true  | create policy a on item to pg_monitor using (true)
            query      | true  | create policy a on item using (true); create policy b on item as restrictive using (id > 1)
            query      | false | alter table item disable row level security; alter table item_rest enable row level security
            query      | false | alter policy tenant on item using (name = coalesce(current_setting('app.org', true), name))
            query      | false | alter policy tenant on item using (current_setting('app.org', true) is null)
            query      | true  | alter policy tenant on item using (current_setting('app.org', true) = 'admin')
            query      | false | alter policy tenant on item using (id in (select id from plain where id > 0 or id < 0))
            query      | false | alter policy tenant on item using (name <> 'secret')
            query      | true  | alter policy tenant on item using (name <> 'secret'); insert into item values (21, 'secret')
            query      | true  | alter policy tenant on item using (id < 50); create table far partition of item for values from (50) to (60); insert into item values (50)
            listing    | false | alter policy tenant on item using (id > 0); alter view listing owner to $app
            listing    | false | alter policy tenant on item using (id > 0); grant select on item to pg_monitor; alter view listing owner to pg_monitor
            listing    | true  | create policy a on item to $app using (id > 0); grant select on item to pg_monitor; alter view listing owner to pg_monitor
            computed   | false | alter policy tenant on item using (id > 0)
            loader     | false | alter policy tenant on item using (id > 0)
            connection | false | alter policy tenant on item using (id > 0)
            listing    | false | ''
            listing    | true  | alter view listing owner to $app
            listing    | true  | alter view listing set (security_invoker = on)
            mixed      | true  | ''
            computed   | true  | ''
            computed   | false | alter function name_of security definer
            loader     | true  | ''
            connection | true  | ''
            connection | false | create policy a on item to $app using (true)
            """)
    void an_audit_fails_only_if_a_policy_can_hide_rows(String source, boolean filtered, String setUp) throws Exception {
        AuditSource audit = source(source).auditSource(pool);
        for (String step : List.of(POLICY + setUp, UNRELATED_POLICY)) {
            execute(step);
            if (filtered) {
                assertThatThrownBy(() -> audit.rows(null, 50), step)
                        .hasMessageContainingAll("table \"item\"", "BYPASSRLS", "allowRowSecurity()");
            } else {
                assertThat(audit.rows(null, 50).items()).as(step).hasSize(20);
            }
        }
    }

    @Test
    void a_new_definition_is_refused_if_a_policy_filters_its_query_or_a_lookup() {
        execute(POLICY);
        Documents lookup = source("listing").table("item", "id", "select id from item where id = any(?)");
        for (Documents definition : List.of(ITEMS, lookup)) {
            assertThatThrownBy(() -> new Node(pool, definition).close())
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll("table \"item\"", "BYPASSRLS", "allowRowSecurity()");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {POLICY, POLICY + UNRELATED_POLICY, "revoke select on item from $app;"})
    void lost_access_is_reported_and_deletes_nothing(String restriction) {
        try (Node node = start(ITEMS).settled()) {
            execute(restriction + "update item set name = 'new'");
            awaitProblem(node);

            execute("grant select on item to $app; create policy a on item to $app using (true)");
            awaitRecovery(node);
            assertThat(database.column("select distinct version from fanout.entity where type = 'item'"))
                    .containsExactly("2");
        }
    }

    @Test
    void a_definition_that_has_run_starts_with_a_problem_and_is_repaired_later() {
        execute(POLICY + "update item set name = 'new'");
        start(ITEMS.allowRowSecurity()).settled().close();
        assertThat(Node.stored(database)).isEmpty();
        try (Node node = new Node(pool, ITEMS)) {
            awaitProblem(node);
            execute("alter role $app bypassrls");
            awaitRecovery(node);
        }
    }

    @Test
    void an_allowed_policy_that_changes_causes_a_guarded_refresh() {
        execute(POLICY + "alter policy tenant on item using (id <= 15)");
        try (Node node = start(ITEMS.allowRowSecurity()).settled()) {
            execute("alter policy tenant on item using (id <= 1); update item set name = 'new'");
            Node.eventually(
                    () -> assertThat(node.documents.state().heldDeletions()).isEqualTo(14));
            assertThat(Node.stored(database)).hasSize(15);
        }
    }

    @Test
    void a_policy_inside_a_function_shows_in_the_status() {
        try (Node node = start(source("computed").table("item", "id").unwatched("plain", "name_of"))
                .settled()) {
            execute(POLICY + "update item set name = 'new'");
            Node.eventually(() -> assertThat(node.fanout.status().problems().toString())
                    .contains("table \"item\"", "allowRowSecurity()"));
            assertThat(Node.stored(database)).hasSize(20);
            execute("alter role $app bypassrls");
            awaitRecovery(node);
        }
    }

    /** The loader stands in for an operator whose correction commits between a read and the test of its policies. */
    @ParameterizedTest
    @ValueSource(strings = {"alter role $app bypassrls", "delete from session_org"})
    void a_correction_right_after_a_filtered_read_publishes_no_incomplete_document(String correction) throws Exception {
        execute("""
                create table session_org (name text);
                grant select on session_org to $app;
                alter table item enable row level security;
                create policy tenant on item using (name = coalesce((select name from session_org), name))""");
        AtomicBoolean correct = new AtomicBoolean();
        Documents definition = Documents.of("item")
                .table("item", "id")
                .unwatched("plain", "session_org")
                .sweepBudget(0) // a sweep's read must not be the one that triggers the correction
                .loader("select id from plain", (ids, tx) -> {
                    Map<String, String> documents = new HashMap<>(load(tx));
                    ids.forEach(id -> documents.putIfAbsent(id, "\"no name\""));
                    if (correct.getAndSet(false)) {
                        execute(correction);
                    }
                    return documents;
                });
        try (Node node = start(definition).settled()) {
            execute("insert into session_org values ('other'); update item set name = 'new' where id = 1");
            Node.eventually(
                    () -> assertThat(node.fanout.status().problems().toString()).contains("table \"item\""));

            correct.set(true);
            Node.eventually(() -> assertThat(Node.stored(database)).containsEntry("1", "\"new\""));
            assertThat(database.column("select max(version) from fanout.entity where type = 'item'"))
                    .containsExactly("2");
        }
    }

    /** PostgreSQL keeps the policy in the plan that a session has cached for a function, whatever happens to the role. */
    @ParameterizedTest
    @CsvSource({
        "connection, alter role $app bypassrls",
        "computed, alter role $app bypassrls",
        "computed, grant pg_monitor to $app"
    })
    void an_audit_passes_at_once_after_a_correction(String kind, String correction) throws Exception {
        execute(POLICY + "create policy everything on item to pg_monitor using (true)");
        AuditSource audit = source(kind).auditSource(pool);
        assertThatThrownBy(() -> audit.rows(null, 50)).hasMessageContaining("table \"item\"");

        execute(correction);
        assertThat(audit.rows(null, 50).items()).hasSize(20);
    }

    @Test
    void a_loader_whose_own_role_may_be_filtered_causes_a_warning() {
        String kinds = "select kind from fanout.document_problems";
        Documents definition = source("connection").table("plain", "id").installTriggers();
        try (Node node = new Node(database.pool(4), definition).settled()) {
            assertThat(database.column(kinds)).isEmpty();
            execute("alter table item enable row level security; create policy most on item using (id > 1)");
            node.applied();
            assertThat(database.column(kinds)).containsExactly("document_policy");
            assertThat(database.text("select remedy from fanout.document_problems"))
                    .containsSubsequence("BYPASSRLS", "Only if losing hidden rows' documents", "allowRowSecurity()");
        }
        try (Node node = new Node(database.pool(4), definition.allowRowSecurity())) {
            node.applied();
            assertThat(database.column(kinds)).isEmpty();
        }
    }

    /** The stop for hidden rows must spare a job that reads through a tenant policy without a tenant. */
    @ParameterizedTest
    @ValueSource(strings = {"query", "connection"})
    void a_policy_that_hides_nothing_delivers_documents_and_deletions(String kind) {
        execute(OPEN_POLICY);
        try (Node node = start(source(kind).unwatched("plain")).settled()) {
            assertThat(Node.stored(database)).hasSize(20);
            Node.eventually(() -> assertThat(node.problemKinds()).contains("document_policy"));
            assertThat(node.fanout.status().isHealthy()).isTrue();
            for (String change : List.of(
                    "update item set name = 'new'",
                    "delete from item where id = 1",
                    "delete from item where id > 3",
                    "truncate item")) {
                execute(change);
                node.applied();
                assertThat(Node.stored(database)).as(change).isEqualTo(Node.rows(database, QUERY));
            }
        }
    }

    /** The stop for hidden rows must spare a loader that sets the policy's variable, but not one that omits it. */
    @ParameterizedTest
    @ValueSource(strings = {"old", "other"})
    void a_loader_may_set_the_variable_of_a_policy(String org) {
        execute(POLICY);
        Documents definition = Documents.of("item")
                .table("item", "id")
                .unwatched("plain")
                .loader("select id from plain", (ids, tx) -> {
                    Sql.run(tx, "select set_config('app.org', ?, true)", org);
                    return load(tx);
                });
        try (Node node = start(definition)) {
            if (org.equals("old")) {
                node.settled();
                assertThat(Node.stored(database)).hasSize(20);
            } else {
                Node.eventually(() -> assertThat(database.column("select kind from fanout.document_problems"))
                        .contains("document_definition"));
            }
        }
    }

    /** A view reads as its owner, so only the derived lookup meets the policy. */
    @Test
    void a_derived_lookup_reads_through_a_policy_that_hides_nothing() {
        execute(OPEN_POLICY + """
                create table label (name text primary key, text text);
                insert into label values ('old', 'a');
                create view labelled as select id, to_jsonb(text) as document from item join label using (name);
                grant select on label, labelled to $app""");
        try (Node node = start(source("labelled")).settled()) {
            execute("update label set text = 'b'");
            node.applied();
            assertThat(Node.stored(database)).hasSize(20).containsEntry("1", "\"b\"");
        }
    }

    /** The policy's input changes here, and no catalog does. */
    @Test
    void a_policy_that_starts_to_hide_rows_is_reported_and_deletes_nothing() {
        execute("""
                create table session_org (name text);
                grant select on session_org to $app;
                alter table item enable row level security;
                create policy tenant on item using (name = coalesce((select name from session_org), name))""");
        try (Node node = start(ITEMS).settled()) {
            execute("insert into session_org values ('other'); update item set name = 'new'");
            awaitProblem(node);
            assertThat(Node.stored(database)).hasSize(20);

            execute("delete from session_org");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Node.rows(database, QUERY)));
        }
    }

    @Test
    void a_start_finds_one_hidden_row_in_a_table_that_a_transaction_only_samples() {
        execute(POLICY + "alter policy tenant on item using (id <> 30000);"
                + " insert into item select i, repeat('x', 200) from generate_series(21, 30000) i");

        assertThatThrownBy(() -> new Node(pool, ITEMS).close())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("table \"item\"", "allowRowSecurity()");
    }

    /** A transaction samples 32 of 3,000 pages, and so nearly always misses the row. */
    @Tag("long")
    @Test
    void one_hidden_row_of_a_large_table_is_reported_and_keeps_its_document() throws Exception {
        execute(POLICY + "alter policy tenant on item using (name <> 'secret');" + PADDING);
        Documents definition =
                Documents.of("item").query(QUERY + " where id <= 20").table("item", "id");
        try (Node node = start(definition).settled()) {
            execute("delete from item where id = 1");
            node.applied();
            assertThat(Node.stored(database)).hasSize(19);

            execute("update item set name = 'secret' where id = 2");
            awaitProblem(node);
            Node.eventually(() -> assertThat(node.fanout.status().isHealthy()).isFalse());
            assertThat(Node.stored(database)).hasSize(19);
            assertThatThrownBy(() -> definition.auditSource(pool).read(List.of(EntityRef.of("item", "2"))))
                    .hasMessageContaining("table \"item\"");

            execute("update item set name = 'new' where id = 2");
            Node.eventually(() -> assertThat(Node.stored(database)).containsEntry("2", "\"new\""));
        }
    }

    /** {@code $open} is true for this connection, and {@code $unknown} is null. */
    @Tag("long")
    @Test
    void a_complete_test_scans_the_table_unless_the_policies_pass_any_row() throws Exception {
        execute(POLICY + PADDING + "update item set name = 'secret' where id = 2;");
        record Case(String policy, boolean showsAll, boolean scans) {}
        for (Case one : List.of(
                new Case("$open or name <> 'secret')", true, false),
                new Case("name = ') OR (' or id in (select id from plain where id = item.id) or $open)", true, false),
                new Case("name <> 'secret'); create policy b on item using ($open)", true, false),
                new Case("id > 0 or $unknown)", true, true),
                new Case("$unknown or name is distinct from 'secret')", false, true),
                new Case("case when id = 2 or $open or id = 3 then id <> 2 end)", false, true),
                new Case("$open); create policy b on item as restrictive using (id <> 2)", false, true),
                new Case("id <> 2); create policy b on item to pg_monitor using ($open)", false, true))) {
            execute("drop policy if exists b on item; alter policy tenant on item using ("
                    + one.policy()
                            .replace("$open", "current_setting('app.org', true) is null")
                            .replace("$unknown", "current_setting('app.org', true) = ''"));
            try (Connection tx = pool.getConnection()) {
                tx.setAutoCommit(false);
                String read = "select pg_stat_get_xact_tuples_returned('item_rest'::regclass)";
                long before = Long.parseLong(Sql.texts(tx, read).get(0));
                assertThat(new RowPolicies(new Sql("fanout"), tx).showsAll("item", Integer.MAX_VALUE))
                        .as(one.policy())
                        .isEqualTo(one.showsAll());
                if (one.showsAll()) {
                    assertThat(Long.parseLong(Sql.texts(tx, read).get(0)) - before >= 21_000)
                            .as(one.policy())
                            .isEqualTo(one.scans());
                }
                tx.rollback();
            }
        }
    }

    /**
     * Derived lookups and the read-only evaluation of a condition must spare a view with declared tables, a role without
     * {@code TEMPORARY}, and a condition that calls a volatile function without writing.
     */
    @Test
    void a_declared_view_and_a_refresh_condition_need_no_further_privilege() {
        String name = database.column("select quote_ident(current_database())").get(0);
        execute("create function is_small(int) returns boolean language plpgsql as 'begin return $1 < 3; end';"
                + " revoke temporary on database " + name + " from public");
        try (Node node =
                start(source("listing").table("item", "id").sweepBudget(0)).settled()) {
            execute(
                    "set session_replication_role = replica; update item set name = 'new'; reset session_replication_role");
            node.documents.refreshWhere("is_small(id)");
            node.applied();
            assertThat(database.column("select id from store where document = '\"new\"'"))
                    .containsExactlyInAnyOrder("1", "2");
        } finally {
            execute("grant temporary on database " + name + " to public");
        }
    }

    /** Such a loader sees every row, but never all at once, so the stop for hidden rows must be turned off for it. */
    @Test
    void a_loader_may_switch_between_tenants_if_policies_are_allowed() {
        execute(POLICY + "update item set name = 'new' where id > 10");
        Documents definition = Documents.of("item")
                .table("item", "id")
                .unwatched("plain")
                .loader("select id from plain", (ids, tx) -> {
                    Map<String, String> documents = new HashMap<>();
                    for (String org : List.of("old", "new")) {
                        Sql.run(tx, "select set_config('app.org', ?, true)", org);
                        documents.putAll(load(tx));
                    }
                    return documents;
                });
        try (Node node = start(definition.allowRowSecurity()).settled()) {
            assertThat(Node.stored(database)).hasSize(20);
            assertThat(node.problemKinds()).doesNotContain("document_policy");
        }
    }

    private void awaitProblem(Node node) {
        Node.eventually(() -> assertThat(database.column("select cause from fanout.document_problems"))
                .anyMatch(cause -> cause.matches(".*table \"?item.*")));
        assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
    }

    private void awaitRecovery(Node node) {
        node.settled().applied();
        assertThat(Node.stored(database)).isEqualTo(Node.rows(database, QUERY));
        assertThat(database.column("select cause from fanout.document_problems"))
                .isEmpty();
    }

    private Node start(Documents definition) {
        database.execute(definition.triggerSql(database.dataSource()));
        return new Node(pool, definition);
    }

    private Documents source(String kind) {
        Documents named = Documents.of("item");
        return switch (kind) {
            case "query" -> ITEMS;
            case "mixed" -> named.query("select id, document from listing join item using (id)");
            case "loader" -> named.loader("select id from plain", (ids, tx) -> load(tx));
            case "connection" ->
                named.table("item", "id").loader("select id from plain", (ids, tx) -> {
                    try (Connection own = pool.getConnection()) {
                        return load(own);
                    }
                });
            default -> named.view(kind);
        };
    }

    private static Map<String, String> load(Connection connection) throws SQLException {
        return Sql.query(connection, QUERY, row -> Map.entry(row.getString(1), row.getString(2))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private void execute(String sql) {
        database.execute(sql.replace("$app", role));
    }
}
