// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.fanout.jdbc.internal.NamedSql;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.postgresql.util.PSQLState;

@FanoutTest
@Tag("long")
class StatementFilesTest {

    private static final Pattern PLANNED =
            Pattern.compile("(select|insert|update|delete|with)\\b.*", Pattern.DOTALL | Pattern.CASE_INSENSITIVE);
    private static final Pattern PARAMETER = Pattern.compile("(?<!\\?)\\?(?!\\?)");

    /** LISTEN takes no parameter: the listener puts the name in, which is made of letters, digits and '_'. */
    private static final String CHANNEL = "${channel}";

    private static final Pattern WHOLE_SCAN = Pattern.compile(
            "(Seq|Index|Only) Scan.* on (queue_(item|held|delivered|flight|instance)|log|tenant_log|event|entity|gate|outbox|cursor)\\b.*\\n(?! *Index Cond)");

    private static final Statements STATEMENTS = new Statements(new SchemaName("fanout"));

    @TestFactory
    Stream<DynamicTest> every_statement_can_be_planned_on_a_fresh_schema(TestDatabase database)
            throws IOException, URISyntaxException {
        Shop.on(database.dataSource()).close();
        return names().stream()
                .map(name -> dynamicTest(name, () -> {
                    for (String part : parts(name)) {
                        plan(database, part);
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> every_statement_of_the_testkit_can_be_planned(TestDatabase database) throws IOException {
        Shop.on(database.dataSource()).close();
        return planAll(database, "fanout-testkit/src/main/resources/dev/fanout/testkit/sql");
    }

    @TestFactory
    Stream<DynamicTest> every_statement_of_the_benchmarks_can_be_planned(TestDatabase database) throws IOException {
        Shop.on(database.dataSource()).close();
        return planAll(
                database,
                "fanout-testkit/benchmarks/src/main/resources/dev/fanout/benchmarks",
                "create-application-table",
                "track-statements",
                "hand-create-tables",
                "hand-create-jobs",
                "jobs-create-orders",
                "jobs-create-table",
                "create-hot",
                "model-create",
                "documents-create-tables",
                "documents-create-imports",
                "documents-install-baseline",
                "audit-create-copy",
                "recovery-hand-create",
                "writer-create-trigger");
    }

    /** Runs the files of another module that make its tables, and plans the others. */
    private static Stream<DynamicTest> planAll(TestDatabase database, String folder, String... tables)
            throws IOException {
        Map<String, String> files = new TreeMap<>(texts(Path.of("../..", folder)));
        for (String name : tables) {
            database.execute(Objects.requireNonNull(files.remove(name), name));
        }
        assertThat(files).isNotEmpty();
        return files.entrySet().stream()
                .map(file -> dynamicTest(file.getKey(), () -> {
                    assertThat(file.getValue()).as("header").startsWith("-- ");
                    String sql = file.getValue()
                            .replaceAll("(?m)^--.*", "")
                            .replace("{{database}}", "some_database")
                            .replace("{{schema}}", "fanout")
                            .replace("${table}", "batch")
                            .replace("{{template}}", "template0");
                    for (String part : sql.strip().split(";\\s*\n", -1)) {
                        planOrParse(database, part.strip());
                    }
                }));
    }

    /** What can be neither planned nor rolled back, such as CREATE DATABASE, is refused in a transaction after it was parsed. */
    private static void planOrParse(TestDatabase database, String sql) throws SQLException {
        try {
            plan(database, sql);
        } catch (SQLException e) {
            if (!PSQLState.ACTIVE_SQL_TRANSACTION.getState().equals(e.getSQLState())) {
                throw e;
            }
        }
    }

    /** What the script grants is kept by hand. */
    @Test
    void a_runner_has_the_rights_for_every_statement(TestDatabase database) throws Exception {
        Statements statements = new Statements(new SchemaName("rights"));
        database.execute(PostgresStore.script("rights"));
        try (Connection runner = database.connect();
                Statement role = runner.createStatement()) {
            role.execute("set role rights_runner");
            SoftAssertions all = new SoftAssertions();
            for (String name : names()) {
                // the schema is the script's to make
                for (String part : name.equals("schema/create-schema") ? List.<String>of() : parts(statements, name)) {
                    all.assertThatCode(() -> planOrRollBack(runner, part))
                            .as(name)
                            .doesNotThrowAnyException();
                }
            }
            all.assertAll();
        } finally {
            database.execute("drop schema rights cascade");
            database.execute("drop role rights_reader, rights_appender, rights_runner");
        }
    }

    @TestFactory
    Stream<DynamicTest> every_statement_says_what_it_is_for() throws IOException, URISyntaxException {
        return texts().entrySet().stream()
                .map(file -> dynamicTest(file.getKey(), () -> {
                    assertThat(file.getValue()).as("header").startsWith("-- ");
                    if (NamedSql.parse(file.getValue()).parameters().contains("?")) {
                        assertThat(file.getValue()).containsPattern("(?m)^-- Parameters");
                    }
                    assertThat(file.getValue()).containsPattern("(?mi)^-- .*(reads|writes)\\b");
                    assertThat(file.getValue()).containsPattern("(?mi)^-- .*\\bLocks");
                }));
    }

    @TestFactory
    Stream<DynamicTest> every_statement_carries_its_name_over_the_wire() throws IOException, URISyntaxException {
        return names().stream()
                .map(name -> dynamicTest(
                        name,
                        () -> assertThat(STATEMENTS.get(name))
                                .startsWith(tag(name))
                                .doesNotContain("--")
                                .doesNotContain("${schema}", "${include", "${argument}")
                                .doesNotEndWith(";")));
    }

    @TestFactory
    Stream<DynamicTest> the_wake_and_the_outbox_id_are_no_calls_but_parts_of_the_statement(TestDatabase database) {
        Shop.on(database.dataSource()).close();
        return Stream.of("append/append-one", "append/append-expected")
                .map(name -> dynamicTest(name, () -> {
                    String sql = parts(name).get(0);
                    assertThat(genericPlan(database, "explain verbose", sql))
                            .contains("pg_try_advisory_lock_shared", "nextval(")
                            .doesNotContain("wake(", "outbox_id(");
                }));
    }

    /** A plan is kept until its tables are analyzed again, and they may have a million rows by then. */
    @TestFactory
    Stream<DynamicTest> what_every_item_goes_through_scans_no_table_that_was_empty_when_it_was_planned(
            TestDatabase database) throws Exception {
        Shop.on(database.dataSource()).close();
        database.execute("vacuum analyze");

        return Stream.of(
                        "cursor/advance-one",
                        "cursor/advance-new",
                        "cursor/advance-many",
                        "cursor/enqueue",
                        "queue/claim-in-bulk",
                        "queue/claim-next",
                        "queue/claim-singly",
                        "queue/read-events",
                        "queue/acknowledge-items")
                .map(name -> dynamicTest(
                        name,
                        () -> assertThat(genericPlan(
                                        database, "explain", parts(name).get(0)))
                                .doesNotContainPattern(WHOLE_SCAN)));
    }

    /** Plans every statement of the store in a database that has the schema. */
    static void planEveryStatement(TestDatabase database) throws IOException, URISyntaxException, SQLException {
        try (Connection connection = database.connect()) {
            for (String name : names()) {
                for (String part : parts(name)) {
                    plan(connection, part);
                }
            }
        }
    }

    /** Returns the plan that a session caches for a statement under plan-by-index.sql. */
    static String genericPlan(TestDatabase database, String name) throws SQLException {
        return genericPlan(database, "explain", parts(name).get(0));
    }

    private static String genericPlan(TestDatabase database, String explain, String sql) throws SQLException {
        int parameters = (int) PARAMETER.matcher(sql).results().count();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute(STATEMENTS.get("jdbc/plan-by-index"));
            statement.execute("prepare planned as " + numbered(sql));
            try (ResultSet plan = statement.executeQuery(explain + " execute planned" + arguments(parameters))) {
                StringBuilder text = new StringBuilder();
                while (plan.next()) {
                    text.append(plan.getString(1)).append('\n');
                }
                return text.toString();
            }
        }
    }

    private static void plan(TestDatabase database, String sql) throws SQLException {
        try (Connection connection = database.connect()) {
            plan(connection, sql);
        }
    }

    private static void planOrRollBack(Connection connection, String sql) throws SQLException {
        try {
            plan(connection, sql);
        } finally {
            connection.rollback();
        }
    }

    private static void plan(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            if (!PLANNED.matcher(sql).matches()) {
                statement.execute(sql);
                connection.rollback();
                return;
            }
            statement.execute("set local plan_cache_mode = force_generic_plan");
            Matcher parameters = PARAMETER.matcher(sql);
            int count = (int) parameters.results().count();
            statement.execute("prepare planned as " + numbered(sql));
            statement.execute("explain execute planned" + arguments(count));
            statement.execute("deallocate planned");
            connection.rollback();
        }
    }

    private static String numbered(String sql) {
        int[] next = {0};
        return PARAMETER
                .matcher(sql)
                .replaceAll(match -> Matcher.quoteReplacement("$" + ++next[0]))
                .replace("??", "?");
    }

    private static String arguments(int count) {
        return count == 0
                ? ""
                : IntStream.range(0, count).mapToObj(i -> "null").collect(Collectors.joining(", ", "(", ")"));
    }

    private static List<String> parts(String name) {
        return parts(STATEMENTS, name);
    }

    private static List<String> parts(Statements statements, String name) {
        String sql = statements.get(name).substring(tag(name).length()).replace(CHANNEL, "some_channel");
        // A semicolon inside a DO block ends no statement.
        return Stream.of(sql.split(";\\s*\n(?![^$]*end\n\\$\\$)"))
                .map(String::strip)
                .toList();
    }

    private static String tag(String name) {
        return "/* fanout " + name.substring(name.indexOf('/') + 1) + " */ ";
    }

    private static List<String> names() throws IOException, URISyntaxException {
        return texts().keySet().stream().sorted().toList();
    }

    private static Map<String, String> texts() throws IOException, URISyntaxException {
        URL one = Objects.requireNonNull(Statements.class.getResource("/dev/fanout/postgres/sql/append/append.sql"));
        if (!one.getProtocol().equals("jar")) {
            return texts(Path.of(one.toURI()).getParent().getParent());
        }
        try (FileSystem jar = FileSystems.newFileSystem(one.toURI(), Map.of())) {
            return texts(jar.provider()
                    .getPath(URI.create(one.toString()))
                    .getParent()
                    .getParent());
        }
    }

    private static Map<String, String> texts(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile)
                    // A fragment is planned as part of the statements that include it.
                    .filter(file -> !file.getParent().endsWith("fragment"))
                    .collect(Collectors.toMap(
                            file -> folder.relativize(file)
                                    .toString()
                                    .replace('\\', '/')
                                    .replaceAll("\\.sql$", ""),
                            StatementFilesTest::read));
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
