// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates a future server by rewriting the statements that read the version and the query trees. */
@FanoutTest
@Tag("long")
class UnknownVersionTest {

    private static final Documents PRODUCTS =
            Documents.of("product").view("product_search").sweepBudget(0).installTriggers();
    private static final String SAME_TREES = "r.ev_action::text";
    private static final String UNREADABLE_TREES = "'[unreadable]'";

    private final TestDatabase database;
    private DataSource server;
    private volatile String trees = "";

    UnknownVersionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 5);
        server = rewriting(DataSource.class, database.pool(8));
    }

    @Test
    void an_unchanged_definition_keeps_its_lookups_while_it_runs_and_after_a_restart() {
        Map<String, String> lookups;
        try (Node node = new Node(server, PRODUCTS).settled()) {
            lookups = lookups();
            assertThat(lookups).hasSize(6);
            assertThat(node.problemKinds()).doesNotContain("document_version");

            trees = UNREADABLE_TREES;
            // An upgrade renews the rows of the catalogs.
            database.execute("create index on product (name)");
            assertFollowsChanges(node, "while running");
            assertThat(lookups()).isEqualTo(lookups);
        }
        // An upgrade can also change the text of the view.
        database.execute(Shop.VIEW.replace("where p.listed", "where p.listed is true"));
        try (Node node = new Node(server, PRODUCTS).settled()) {
            assertThat(assertFollowsChanges(node, "after a restart")).contains("PostgreSQL 99", "sweep");
            assertThat(lookups()).isEqualTo(lookups);
        }
    }

    @Test
    void a_new_definition_gets_derived_lookups_or_else_refreshes_all_documents() {
        trees = SAME_TREES;
        try (Node node = new Node(server, PRODUCTS).settled()) {
            assertThat(assertFollowsChanges(node, "derived")).doesNotContain("refreshes all");
        }
        trees = UNREADABLE_TREES;
        try (Node node = new Node(server, PRODUCTS.revision("2")).settled()) {
            assertThat(assertFollowsChanges(node, "refreshed")).containsPattern("brand.*refreshes all documents");
        }
    }

    @Test
    void triggers_can_be_printed_before_fanouts_schema_exists() {
        String known = PRODUCTS.schema("absent").triggerSql(server);
        trees = SAME_TREES;
        assertThat(PRODUCTS.schema("absent").triggerSql(server)).isEqualTo(known);
    }

    /** Returns the cause of the warning. */
    private String assertFollowsChanges(Node node, String name) {
        Node.eventually(() ->
                assertThat(problems(node)).extracting(Status.Problem::kind).containsExactly("document_version"));
        Status.Problem warning = problems(node).get(0);
        assertThat(warning.severity()).isEqualTo(Status.Severity.ADVICE);
        node.settled();
        database.execute("update maker set name = '" + name + "'");
        Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
        return warning.cause();
    }

    private static List<Status.Problem> problems(Node node) {
        return node.fanout.status().problems().stream()
                .filter(problem -> problem.kind().startsWith("document_"))
                .toList();
    }

    private Map<String, String> lookups() {
        return Node.rows(
                database, "select table_name || key_columns::text, coalesce(lookup, '') from fanout.document_watches");
    }

    private <T> T rewriting(Class<T> type, Object target) {
        return type.cast(Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement") && !trees.isEmpty()) {
                        arguments[0] = ((String) arguments[0])
                                .replace("pg_catalog.current_setting('server_version_num')", "'990001'")
                                .replace("select r.ev_action::text\n  from", "select " + trees + " from");
                    }
                    try {
                        Object result = method.invoke(target, arguments);
                        return method.getName().equals("getConnection") ? rewriting(Connection.class, result) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
