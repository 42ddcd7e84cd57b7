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

/** Compares the coordinates in the manual's Maven and Gradle blocks with this build. */
class BuildFilesTest {

    private static final Pattern BUILD_FILE = Pattern.compile("(?s)```(?:xml|kotlin)\n.*?```");
    private static final Pattern MAVEN =
            Pattern.compile("dev\\.fanout</groupId>\\s*<artifactId>(.*?)</artifactId>(?:\\s*<version>(.*?)<)?");
    private static final Pattern GRADLE = Pattern.compile("\"dev\\.fanout:([^:\"]+)(?::([^\"]+))?\"");

    @Test
    void every_block_names_published_modules_and_the_current_version() throws IOException {
        List<MatchResult> shown = new ArrayList<>();
        for (Path document : SnippetsTest.documents()) {
            for (MatchResult block : find(BUILD_FILE, Files.readString(document))) {
                shown.addAll(find(MAVEN, block.group()));
                shown.addAll(find(GRADLE, block.group()));
            }
        }
        List<MatchResult> bom = find(MAVEN, Files.readString(Path.of("../../fanout-core/bom/pom.xml")));
        String version = bom.getFirst().group(2); // the parent's
        List<String> published = new ArrayList<>(List.of("fanout-bom"));
        bom.stream().skip(1).forEach(module -> published.add(module.group(1)));

        assertThat(shown).hasSizeGreaterThan(10).allSatisfy(dependency -> {
            assertThat(dependency.group(1)).isIn(published);
            assertThat(dependency.group(2)).isIn(version, null);
        });
    }

    private static List<MatchResult> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().toList();
    }
}
