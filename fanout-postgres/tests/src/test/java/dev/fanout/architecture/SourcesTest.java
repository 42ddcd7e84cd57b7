// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What can be seen only in the sources. */
class SourcesTest {

    /** A statement in a string: upper or lower case, at its beginning or at that of a line of a text block. */
    private static final Pattern SQL = Pattern.compile(
            "(\"|^)\\s*(select(?![.-]| =)|insert\\s+into|update\\s+\\S+\\s+set|delete\\s+from|with\\s+\\w+\\s+as|create\\s+(table|schema|index)"
                    + "|alter\\s+table|drop\\s+(table|schema)|listen\\s|notify\\s|lock\\s+table)\\b",
            Pattern.CASE_INSENSITIVE);

    /** A handler under test may take time. Its line says so, and no other code may sleep. */
    private static final Pattern SLEEP = Pattern.compile("(Thread|TimeUnit\\.\\w+)\\.sleep\\((?!.*// simulated work$)");

    /** These classes build statements around a user's query, tables and columns, so a file could hold no runnable statement. */
    private static final Pattern BUILDS_SQL =
            Pattern.compile("dev/fanout/postgres/(AuditQuery|Query(Columns|Reader|Row|Shape|Source|Store)|"
                    + "internal/rebuild/(TableSet|CopySchemas|TableTruncation|FilledTables))\\.java:");

    /** The experiment's schedule, backoff and polling interval are what it measures. Its tests do not sleep. */
    private static final String EXPERIMENT = "docs/examples/dual-write/src/main/";

    /** The qualified name of an internal class outside the packages that all modules share, unless it is in a string. */
    private static final Pattern INTERNAL_CLASS = Pattern.compile(
            "(?<![\".])dev\\.fanout\\.(?!internal\\.(?:text|error|store|problem|call|handler|ownership|bridge|plan)\\.)"
                    + "[a-z.]*internal\\.[a-z.]*[A-Z]\\w*");

    private static final Path ROOT = root();

    @Test
    void sql_lives_in_sql_files_only() {
        assertThat(linesMatching(
                        SQL,
                        "fanout-core/src/main",
                        "fanout-postgres/src/main",
                        "fanout-testkit/src/main",
                        "fanout-testkit/harness/src/main/java/dev/fanout/testkit",
                        "fanout-testkit/benchmarks/src/main"))
                .allSatisfy((place, line) -> assertThat(place).containsPattern(BUILDS_SQL));
    }

    @Test
    void the_rule_about_sql_would_notice_some() {
        assertThat(List.of(
                        "x = \"select 1\"",
                        "    select a",
                        "\" INSERT  INTO t\"",
                        "\"update t set a = 1\"",
                        "\"with a as (\""))
                .allMatch(line -> SQL.matcher(line).find());
        assertThat(List.of("\"selected\"", "\"update the index\"", "\"with \" + name", "\"insert\""))
                .noneMatch(line -> SQL.matcher(line).find());
    }

    @Test
    void nobody_sleeps_for_luck() {
        assertThat(linesMatching(SLEEP, "fanout-core", "fanout-postgres", "fanout-testkit", "docs"))
                .allSatisfy((place, line) -> assertThat(place).containsAnyOf("SourcesTest.java", EXPERIMENT));
    }

    @Test
    void the_code_map_lists_exactly_the_packages_of_the_engine() {
        Path api = ROOT.resolve("fanout-core/src/main/java/dev/fanout");
        List<String> packages = javaFiles("fanout-core/src/main/java/dev/fanout/internal").stream()
                .map(file -> api.relativize(file.getParent()).toString().replace('/', '.'))
                .distinct()
                .toList();
        assertThat(read(ROOT.resolve("docs/maintainers/architecture.md")))
                .filteredOn(line -> line.startsWith("| `internal"))
                .map(line -> line.split("`", -1)[1])
                .containsExactlyInAnyOrderElementsOf(packages);
    }

    @Test
    void the_outer_modules_use_only_the_internal_classes_that_the_code_map_names() {
        assertThat(foreignInternals("fanout-postgres/cli", "fanout-postgres/console"))
                .containsOnly("dev.fanout.postgres.internal.doctor.DiskReport");
        assertThat(foreignInternals("fanout-core/sinks"))
                .containsOnly(
                        "dev.fanout.internal.failure.FailurePolicy",
                        "dev.fanout.internal.runtime.SanitizingLogger",
                        "dev.fanout.internal.runtime.Throwables");
        assertThat(foreignInternals("fanout-postgres/spring-boot-starter"))
                .filteredOn(name -> !name.startsWith("dev.fanout.spring."))
                .containsOnly(
                        "dev.fanout.jdbc.internal.SqlFiles",
                        "dev.fanout.jdbc.internal.ThreadTransaction",
                        "dev.fanout.postgres.internal.jdbc.DirectConnections",
                        "dev.fanout.postgres.internal.jdbc.SchemaName",
                        "dev.fanout.postgres.internal.schema.HostedMigration",
                        "dev.fanout.internal.consumer.ItemCall",
                        "dev.fanout.internal.json.PropertyNames",
                        "dev.fanout.internal.runtime.SanitizingLogger",
                        "dev.fanout.internal.runtime.Throwables",
                        "dev.fanout.internal.schedule.Schedule",
                        "dev.fanout.internal.schedule.ScheduleClock",
                        "dev.fanout.internal.schedule.Scheduler",
                        "dev.fanout.documents.internal.definition.LoaderCall");
    }

    private static List<String> foreignInternals(String... modules) {
        return linesMatching(INTERNAL_CLASS, modules).entrySet().stream()
                .filter(line ->
                        line.getKey().contains("/src/main/") && !line.getKey().contains("host-tests"))
                .flatMap(line -> INTERNAL_CLASS.matcher(line.getValue()).results())
                .map(MatchResult::group)
                .toList();
    }

    private static Map<String, String> linesMatching(Pattern pattern, String... folders) {
        Map<String, String> found = new TreeMap<>();
        for (Path file : javaFiles(folders)) {
            List<String> lines = read(file);
            for (int i = 0; i < lines.size(); i++) {
                if (pattern.matcher(lines.get(i)).find()) {
                    found.put(
                            ROOT.relativize(file) + ":" + (i + 1), lines.get(i).strip());
                }
            }
        }
        return found;
    }

    private static List<Path> javaFiles(String... folders) {
        return Stream.of(folders).map(ROOT::resolve).flatMap(SourcesTest::walk).toList();
    }

    private static Stream<Path> walk(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> read(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path root() {
        Path at = Path.of("").toAbsolutePath();
        while (!Files.isDirectory(at.resolve("fanout-core"))) {
            at = at.getParent();
        }
        return at;
    }
}
