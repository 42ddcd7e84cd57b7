// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.fanout.jdbc.internal.NamedSql;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NamedParametersTest {

    private static final Pattern INCLUDE = Pattern.compile("\\$\\{(?:include|option):([a-z/-]+) ?([^}]*)}");
    private static final Pattern LITERAL = Pattern.compile("\"([a-z][a-z_/-]*)\"");
    private static final Pattern SET =
            Pattern.compile("\\.set(?:Causes?|Stream|Texts|Longs|Ints|Flags)?\\(\\s*\"(\\w+)\"");

    /** Classes that bind parameters for the statements of other classes. */
    private static final Map<String, String> BINDERS = Map.of(
            "AuditRows", "PostgresAuditRecords",
            "CatalogScope", "Probe",
            "CounterColumns", "MultiCheckpointCall FullCheckpointCall",
            "MultiCheckpointCall", "FullCheckpointCall",
            "PostgresLagStore", "PostgresGains",
            "ProblemParameters", "EmptiedSchema PostgresCursors PostgresGains PostgresLagStore PostgresTimers",
            "SingleEntityAppendCall", "AppendBatchCall DistinctBatchCall FastPathAppendCall FullCheckpointCall");

    private static final List<Sources> MODULES = List.of(
            new Sources("fanout-postgres", "postgres", "fragment/"),
            new Sources("fanout-postgres/documents", "documents", ""),
            new Sources("fanout-testkit", "testkit", ""));

    private final Map<Integer, Object> bound = new TreeMap<>();

    @Test
    void a_name_becomes_a_question_mark_wherever_it_occurs() {
        assertThat(NamedSql.parse("select :a::int, array[:b_2], (:c::int[])[:a : :d], f(x := :a), x=:e"))
                .isEqualTo(new NamedSql(
                        "select ?::int, array[?], (?::int[])[? : ?], f(x := ?), x=?",
                        List.of("a", "b_2", "c", "a", "d", "a", "e")));
    }

    @Test
    void other_colons_stay() {
        String sql = """
                select a::text, a[low:high], a[1:n], a[f(x):n], a[b[1]:n], a["b":n], a[: n], ' :a', 'it''s :a ?', e'\\' :a',
                       E'\\' :a', " :a", $$ :a $$, $f$ $$ :a $f$, j ?? 'k' /* it's :a
                       */ -- it's :a
                """;
        assertThat(NamedSql.parse(sql + ":last")).isEqualTo(new NamedSql(sql + "?", List.of("last")));
    }

    @Test
    void each_statement_of_a_chain_has_its_own_names() throws SQLException {
        try (NamedStatement call = prepare("jdbc/begin-step", "cluster/take-lease", "cluster/take-lease")) {
            call.add("5s").set("seen_token", 3).set("node", 1).set("resource", "a");
            call.set("resource", "b").set("node", 2).set("seen_token", 4);
        }
        assertThat(bound.values()).containsExactly("5s", 1, "a", 3, "a", 1, 3, 2, "b", 4, "b", 2, 4);
    }

    @Test
    void an_unknown_name_or_a_position_in_place_of_a_name_is_refused() throws SQLException {
        try (NamedStatement call = prepare("cluster/take-lease", "log/assert-lease")) {
            call.set("node", 1).set("resource", "a");
            assertThatIllegalStateException()
                    .isThrownBy(() -> call.set("token", 1))
                    .withMessageContaining(":token");
            assertThatIllegalStateException().isThrownBy(() -> call.add(1)).withMessageContaining("seen_token");
        }
    }

    @Test
    void a_statement_has_only_names_or_at_most_four_positions() throws IOException {
        for (Sources module : MODULES) {
            module.parameters().forEach((statement, parameters) -> {
                if (parameters.contains("?")) {
                    assertThat(parameters).as(statement).containsOnly("?").hasSizeLessThanOrEqualTo(4);
                }
            });
        }
    }

    /** Compares the names in a class with those of its statements. Binding checks the single call when it runs. */
    @Test
    void no_name_is_missing_from_its_caller_or_unused_by_its_statements() throws IOException {
        for (Sources module : MODULES) {
            Map<String, List<String>> parameters = module.parameters();
            Map<String, String> sources = files(module.main().resolve("java"), ".java");
            Map<String, String> classes = new TreeMap<>();
            sources.forEach((path, text) -> classes.merge(path.replaceAll(".*/", ""), text, String::concat));
            classes.forEach((name, source) -> {
                String binders = BINDERS.entrySet().stream()
                        .filter(binder -> binder.getValue().contains(name))
                        .map(binder -> classes.getOrDefault(binder.getKey(), ""))
                        .collect(Collectors.joining());
                assertThat(names(source, parameters))
                        .as("the parameters of the statements that %s runs", name)
                        .isSubsetOf(find(LITERAL, source + binders));
                String callers = Stream.of(BINDERS.getOrDefault(name, "").split(" "))
                        .map(caller -> classes.getOrDefault(caller, ""))
                        .collect(Collectors.joining());
                assertThat(find(SET, source))
                        .as("the names that %s sets", name)
                        .isSubsetOf(names(source + callers, parameters));
            });
        }
    }

    /** Returns the parameter names of the statements that a source mentions. */
    private static Set<String> names(String source, Map<String, List<String>> parameters) {
        Set<String> names = new HashSet<>();
        find(LITERAL, source).forEach(literal -> names.addAll(parameters.getOrDefault(literal, List.of())));
        names.remove("?");
        return names;
    }

    private static Set<String> find(Pattern pattern, String source) {
        return pattern.matcher(source).results().map(match -> match.group(1)).collect(Collectors.toSet());
    }

    private NamedStatement prepare(String... names) throws SQLException {
        PreparedStatement recorder = proxy(
                PreparedStatement.class,
                (self, method, arguments) ->
                        arguments == null ? null : bound.put((Integer) arguments[0], arguments[1]));
        return new Statements(new SchemaName("fanout"))
                .prepare(proxy(Connection.class, (self, method, arguments) -> recorder), names);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Reads the files below a folder, by their paths without the extension. */
    private static Map<String, String> files(Path folder, String extension) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file :
                    all.filter(one -> one.toString().endsWith(extension)).toList()) {
                String path = folder.relativize(file).toString().replace('\\', '/');
                texts.put(path.replace(extension, ""), Files.readString(file));
            }
        }
        return texts;
    }

    private record Sources(String folder, String name, String fragments) {

        Path main() {
            return Path.of("../..", folder, "src/main");
        }

        /** Returns the parameters of each statement, including those of its fragments. */
        Map<String, List<String>> parameters() throws IOException {
            Map<String, String> texts = files(main().resolve("resources/dev/fanout/" + name + "/sql"), ".sql");
            texts.replaceAll((statement, text) -> text.replaceAll("(?m)^\\s*--.*", ""));
            assertThat(texts).isNotEmpty();
            Map<String, List<String>> parameters = new TreeMap<>();
            texts.forEach((statement, text) -> {
                String whole = INCLUDE.matcher(text)
                        .replaceAll(
                                include -> Matcher.quoteReplacement(texts.getOrDefault(fragments + include.group(1), "")
                                        .replace("${argument}", include.group(2))));
                parameters.put(statement, NamedSql.parse(whole).parameters());
            });
            return parameters;
        }
    }
}
