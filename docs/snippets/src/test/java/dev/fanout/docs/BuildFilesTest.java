// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the manual's build and configuration files have a test, and compares their coordinates with this build. */
class BuildFilesTest {

    private static final Pattern BUILD_FILE = Pattern.compile("(?s)```(?:xml|kotlin)\n.*?```");
    private static final Pattern MAVEN =
            Pattern.compile("dev\\.fanout</groupId>\\s*<artifactId>(.*?)</artifactId>(?:\\s*<version>(.*?)<)?");
    private static final Pattern GRADLE = Pattern.compile("\"dev\\.fanout:([^:\"]+)(?::([^\"]+))?\"");

    private static final Path ROOT = Path.of("..", "..");

    /** Omits properties, because PropertiesBlocksTest finds those blocks itself. */
    private static final Pattern FENCE =
            Pattern.compile("(?m)^\\s*```(xml|ya?ml|json\\w?|kotlin|kts|groovy|gradle|toml)\\b");

    private static final String BUILDS = ".ci/check-build-files";

    /** A block of the manual, and the file that reads it from its page and runs it. */
    private record Run(String page, String language, String runner) {}

    private static final List<Run> RUNS = List.of(
            new Run("README.md", "xml", BUILDS),
            new Run("getting-started.md", "xml", BUILDS),
            new Run("getting-started.md", "kotlin", BUILDS),
            new Run("mail.md", "xml", BUILDS),
            new Run("search.md", "xml", BUILDS),
            new Run("test.md", "xml", BUILDS),
            new Run("test.md", "kotlin", BUILDS),
            new Run("plain-java.md", "xml", BUILDS),
            new Run("plain-java.md", "kotlin", BUILDS),
            new Run("from-modulith.md", "xml", BUILDS),
            new Run("search.md", "json", test("fanout-testkit/spring-boot", "com/example/catalog/CatalogTest")),
            new Run(
                    "production.md",
                    "yaml",
                    test("docs/snippets/properties", "dev/fanout/docs/properties/ProductionTest")),
            new Run(
                    "send-webhooks.md",
                    "json",
                    test("docs/snippets/tutorial", "com/example/webhooks/WebhooksRecipeTest")),
            new Run("handlers.md", "kotlin", test("docs/snippets/kotlin", "dev/fanout/docs/kotlin/KotlinExampleTest")),
            new Run("monitoring.md", "yaml", test("fanout-core/micrometer", "dev/fanout/micrometer/AlertRulesTest")),
            new Run(
                    "monitoring.md",
                    "yaml",
                    test("fanout-postgres/spring-boot-starter", "dev/fanout/spring/boot/JavaAgentTest")));

    @Test
    void a_test_runs_every_block() throws IOException {
        List<String> shown = new ArrayList<>();
        for (Path document : SnippetsTest.documents()) {
            for (MatchResult fence : find(FENCE, Files.readString(document))) {
                shown.add(document.getFileName() + " " + fence.group(1));
            }
        }

        assertThat(shown)
                .as("the manual's blocks: run a new one in a test, and add that test to RUNS")
                .containsExactlyInAnyOrderElementsOf(RUNS.stream()
                        .map(run -> run.page() + " " + run.language())
                        .toList());
        assertThat(RUNS)
                .allSatisfy(
                        run -> assertThat(ROOT.resolve(run.runner())).content().contains(run.page()));
    }

    @Test
    void every_block_names_published_modules_and_the_current_version() throws IOException {
        List<MatchResult> shown = new ArrayList<>();
        for (Path document : SnippetsTest.documents()) {
            for (MatchResult block : find(BUILD_FILE, Files.readString(document))) {
                shown.addAll(find(MAVEN, block.group()));
                shown.addAll(find(GRADLE, block.group()));
            }
        }
        List<MatchResult> bom = find(MAVEN, Files.readString(ROOT.resolve("fanout-core/bom/pom.xml")));
        String version = bom.getFirst().group(2); // the parent's
        List<String> published = new ArrayList<>(List.of("fanout-bom"));
        bom.stream().skip(1).forEach(module -> published.add(module.group(1)));

        assertThat(shown).hasSizeGreaterThan(10).allSatisfy(dependency -> {
            assertThat(dependency.group(1)).isIn(published);
            assertThat(dependency.group(2)).isIn(version, null);
        });
    }

    private static String test(String module, String name) {
        return module + "/src/test/java/" + name + ".java";
    }

    private static List<MatchResult> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().toList();
    }
}
