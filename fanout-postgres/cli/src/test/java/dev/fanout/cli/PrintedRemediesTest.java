// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.problem.TimerProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.ParseResult;

/** Checks that the commands and declarations in the remedies of reported problems work as printed. */
class PrintedRemediesTest {

    private static final List<String> MODULES = List.of(
            "fanout-core", "fanout-postgres", "fanout-postgres/documents", "fanout-postgres/spring-boot-starter");

    /** The catalogue's texts are general, and the reporter replaces the placeholder of a sink. */
    private static final List<String> EXEMPT = List.of("ProblemKind.java", "StoreProblemReporter.java");

    private static final Pattern PLACEHOLDER = Pattern.compile(
            "\\b(CHILD|NAME|KEY|KIND|SUBJECT|RATE|INSTANCE|N)\\b|kind, subject|(including|partialChildren|retention)\\(\\.\\.\\)");

    @Test
    void no_remedy_has_a_placeholder() throws IOException {
        assertThat(find("\"((?:[^\"\\\\\\n]|\\\\.)*+)\"", sources()))
                .hasSizeGreaterThan(500)
                .filteredOn(text -> PLACEHOLDER.matcher(text).find())
                .isEmpty();
    }

    @Test
    void the_parser_accepts_each_command() throws IOException {
        // Joins adjacent literals, and puts a value in place of each expression between two literals.
        // A variable that holds several arguments cannot be replaced by one value.
        String texts = sources()
                .replaceAll("\"\\s*\\+\\s*\"", "")
                .replaceAll("\"\\s*\\+ RemedyText.tenantOption\\(\\w+\\)\\s*\\+ \"", "")
                .replace(".replaceFirst(\"@[0-9]+$\", \"\")", "")
                .replaceAll("\"\\s*\\+ (?!arguments)[\\w.()\\s]+\\+ \"", "1");

        assertThat(find("`fanout ([a-z][^`\"]*)`", texts))
                .hasSizeGreaterThan(40)
                .allSatisfy(command -> parse(command.split(" ")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"remind:1", "it's due", "--all", "$HOME \"*\"", "a`b", "two\nlines"})
    void a_shell_passes_the_key_and_the_tenant_of_a_refused_timer_unchanged(String key) throws Exception {
        String remedy = TimerProblems.refused(key, new EntityRef("a & b", "order", "1"), 1, "refused")
                .remedy();
        Process shell = new ProcessBuilder(
                        "bash",
                        "-c",
                        "printf '%s\\0' " + find("`fanout ([^`]+)`", remedy).get(0))
                .start();

        ParseResult command = parse(new String(shell.getInputStream().readAllBytes(), UTF_8).split("\0"))
                .subcommand();

        assertThat(command.commandSpec().name()).isEqualTo("cancel-timer");
        assertThat(command.matchedPositionalValue(0, "")).isEqualTo(key);
        assertThat(command.matchedOptionValue("--tenant", "")).isEqualTo("a & b");
    }

    @Test
    void an_inclusion_names_its_streams_and_brackets_a_name_with_a_dot() {
        assertThat(RemedyText.including("shop.sales", List.of("orders", "customers")))
                .contains(
                        "`including(\"orders\", \"customers\")`",
                        "orders,customers to fanout.streams[shop.sales].including");
    }

    private static ParseResult parse(String[] words) {
        return Cli.parser(new RootCommand()).parseArgs(words);
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** Returns the code, without comments, of the classes that create problems. */
    private static String sources() throws IOException {
        List<String> sources = new ArrayList<>();
        for (String module : MODULES) {
            try (Stream<Path> files = Files.walk(Path.of("../..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String code = Files.readString(file).replaceAll("(?m)^ *(/?\\*|//).*", "");
                    if (!EXEMPT.contains(file.getFileName().toString())
                            && Stream.of(".problem(", "new Problem(", "ProblemKind.", "class ProblemText")
                                    .anyMatch(code::contains)) {
                        sources.add(code);
                    }
                }
            }
        }
        return String.join("\n", sources);
    }
}
