// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.ShellBlock.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails for a shell command of the manual that no test runs, unless it is listed here with the reason. */
class ManualCoverageTest {

    /** Covers the commands that start with a match of one expression, on the pages that match the other. */
    private record Entry(String pages, String start, String note) {

        boolean covers(String page, String command) {
            return page.matches(pages)
                    && Pattern.compile(start).matcher(command).lookingAt();
        }
    }

    private static final List<Entry> NOT_RUN = List.of(
            new Entry(
                    ".*", "docker run ", "Needs a Docker engine. The tests start their own database and mail server."),
            new Entry(".*", "ssh -L ", "Needs a second host."),
            new Entry(
                    "docs/(guide/.*|reference/testing.md)",
                    "mvn (spring-boot:run|-q compile exec:java|test -Dfanout.test.postgres)",
                    "Builds the reader's project. The tests run the same classes without Maven."),
            new Entry(
                    ".*",
                    "mvn .*(-pl |-DskipTests|-Psummary)|\\.ci/build-release ",
                    "Builds this repository, and would overwrite the classes under test."));

    /** Each note is the test that reads these commands from the page, and runs them. */
    private static final List<Entry> RUN_ELSEWHERE = List.of(
            new Entry(
                    "docs/guide/(getting-started|read-model|mail|jobs|parked-event|search|rebuild).md",
                    "curl |fanout ",
                    "docs/snippets/tutorial/src/test/java/dev/fanout/tutorial/TutorialTest.java"),
            new Entry(
                    "docs/(guide/getting-started|reference/cli).md",
                    "alias |mkdir |tar |source |export (PATH|DATABASE_URL=postgres://postgres)",
                    "fanout-postgres/cli/src/test/java/dev/fanout/cli/RunnableJarIT.java"),
            new Entry(
                    "docs/upgrades/postgresql.md",
                    "psql |pg_dump |pg_upgrade ",
                    "fanout-postgres/tests/src/test/java/dev/fanout/postgres/tests/cutover/ManualSteps.java"),
            new Entry(
                    "docs/reference/upgrading.md",
                    "flyway migrate ",
                    "fanout-postgres/tests/src/test/java/dev/fanout/postgres/tests/opening/FlywayCallbackTest.java"),
            new Entry(
                    "docs/reference/opensearch.md",
                    "curl ",
                    "fanout-core/sinks/opensearch/src/test/java/dev/fanout/opensearch/OpenSearchEngineTest.java"),
            new Entry(
                    "fanout-testkit/benchmarks/README.md",
                    "java .*ConsumersChart",
                    "fanout-testkit/benchmarks/src/test/java/dev/fanout/benchmarks/ConsumersChartTest.java"));

    /** Returns the commands that are left to {@link ManualCommandsTest}. */
    static List<String> unlisted(ShellBlock block) {
        return block.commands().stream()
                .filter(command -> entries().noneMatch(entry -> entry.covers(block.page(), command)))
                .toList();
    }

    @Test
    void every_command_is_run_or_listed() throws IOException {
        assertThat(ShellBlock.all().stream().flatMap(block -> unlisted(block).stream()))
                .hasSizeGreaterThan(50)
                .allMatch(ManualCommandsTest::canRun, "runs in a test, or is listed with the reason why it cannot");
    }

    @Test
    void every_entry_covers_a_command() {
        assertThat(entries()).allSatisfy(entry -> assertThat(commands(entry)).isNotEmpty());
    }

    @Test
    void the_other_tests_read_their_pages() throws IOException {
        for (Entry entry : RUN_ELSEWHERE) {
            String test = Files.readString(ROOT.resolve(entry.note()));
            for (ShellBlock block : ShellBlock.all()) {
                if (block.page().matches(entry.pages())) {
                    assertThat(test)
                            .as(entry.note())
                            .contains(Path.of(block.page()).getFileName() + "\"");
                }
            }
        }
    }

    @Test
    void no_step_is_added_to_those_that_the_upgrade_test_selects_by_number() throws IOException {
        assertThat(commands(new Entry("docs/upgrades/postgresql.md", "psql |pg_", "")))
                .as("run a new step in PostgresUpgradeTest, and then change this number")
                .hasSize(11);
    }

    @Test
    void the_maven_commands_name_existing_modules_and_profiles() throws IOException {
        StringBuilder poms = new StringBuilder(Files.readString(ROOT.resolve("pom.xml")));
        for (String module : values("<module>([^<]+)", poms.toString())) {
            poms.append(Files.readString(ROOT.resolve(module).resolve("pom.xml")));
        }
        String commands = String.join("\n", commands(new Entry(".*", "mvn ", "")));

        assertThat(values(" -pl (\\S+)", commands)).isNotEmpty().isSubsetOf(values("<module>([^<]+)", poms.toString()));
        assertThat(values(" -P(\\S+)", commands))
                .isNotEmpty()
                .isSubsetOf(values("<profile>\\s*<id>([^<]+)", poms.toString().replaceAll("(?s)<!--.*?-->", "")));
    }

    private static Stream<Entry> entries() {
        return Stream.concat(NOT_RUN.stream(), RUN_ELSEWHERE.stream());
    }

    private static List<String> commands(Entry entry) throws IOException {
        List<String> covered = new ArrayList<>();
        for (ShellBlock block : ShellBlock.all()) {
            block.commands().stream()
                    .filter(command -> entry.covers(block.page(), command))
                    .forEach(covered::add);
        }
        return covered;
    }

    /** Returns the first group of each match, split at commas. */
    private static List<String> values(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .flatMap(match -> Stream.of(match.group(1).split(",", -1)))
                .toList();
    }
}
