// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps streams and fanout's tables out of the Spring code of the README, the guide, the recipes and the example shop. */
class SpringExamplesTest {

    private static final Path ROOT = Path.of("..", "..");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```.*?```");

    /** A property, its YAML form, or a builder's call in a bean. Plain Java has to declare its streams. */
    private static final Pattern DECLARES_STREAM =
            Pattern.compile("(?s)fanout\\.streams\\b|\\sstreams:|(@Bean|FanoutCustomizer).*\\.stream\\(\\s*\"");

    private static final Pattern NAMES_STREAM = Pattern.compile("\\bstream\\s*=\\s*\"");

    /** Does not match the call of a function, such as {@code fanout.emit}. */
    private static final Pattern USES_TABLE =
            Pattern.compile("(?i)\\b(into\\s+fanout\\.|(from|join|update|table|truncate)\\s+fanout\\.\\w++(?!\\())");

    @Test
    void only_a_lane_and_the_moves_from_debezium_and_modulith_declare_a_stream() throws IOException {
        assertThat(List.of(
                        "fanout.streams.orders.entities=order",
                        "fanout:\n  streams:\n    orders:",
                        "@Bean\nreturn fanout -> fanout.stream(\"orders\", s -> s);"))
                .allMatch(DECLARES_STREAM.asPredicate());
        assertThat(filesWhoseCodeMatches(DECLARES_STREAM))
                .containsExactlyInAnyOrder(
                        "let-urgent-events-pass.md", "from-debezium.md", "externalize-modulith-events.md");
    }

    @Test
    void no_annotation_names_a_stream() throws IOException {
        assertThat("@FanoutSubscriber(stream = \"orders\")").containsPattern(NAMES_STREAM);
        assertThat(filesWhoseCodeMatches(NAMES_STREAM)).isEmpty();
    }

    @Test
    void no_code_uses_a_table_of_fanout() throws IOException {
        assertThat(List.of("select 1 from fanout.timers where", "insert into fanout.outbox(id)"))
                .allMatch(USES_TABLE.asPredicate());
        assertThat("select * from fanout.emit('order')").doesNotContainPattern(USES_TABLE);
        assertThat(filesWhoseCodeMatches(USES_TABLE)).isEmpty();
    }

    @Test
    void a_reader_who_adds_a_job_does_not_meet_the_word_stream() throws IOException {
        String readme = Files.readString(ROOT.resolve("README.md"));
        assertThat(readme.substring(0, readme.indexOf("## With plain Java"))).doesNotContainIgnoringCase("stream");
        for (String page : List.of(
                "guide/getting-started.md", "guide/choosing.md", "recipes/README.md", "recipes/run-a-long-job.md")) {
            assertThat(Files.readString(ROOT.resolve("docs").resolve(page)))
                    .as(page)
                    .doesNotContainIgnoringCase("stream");
        }
    }

    /** Searches each code block of a page, and the whole of any other file. */
    private static Set<String> filesWhoseCodeMatches(Pattern pattern) throws IOException {
        Set<String> found = new TreeSet<>();
        for (String root : List.of("README.md", "docs/guide", "docs/recipes", "docs/examples/spring-shop/src/main")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(root))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String name = file.getFileName().toString();
                    String text = Files.readString(file);
                    Stream<String> code = name.endsWith(".md")
                            ? CODE_BLOCK.matcher(text).results().map(MatchResult::group)
                            : Stream.of(text);
                    if (code.anyMatch(pattern.asPredicate())) {
                        found.add(name);
                    }
                }
            }
        }
        return found;
    }
}
