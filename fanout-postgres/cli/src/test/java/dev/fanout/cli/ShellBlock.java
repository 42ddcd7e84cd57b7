// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A fenced block of shell commands in the manual.
 *
 * @param page the page's path from the repository's root
 * @param commands the commands, without prompts and output; one can span several lines
 */
record ShellBlock(String page, List<String> commands) {

    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private static final Pattern FENCE = Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```$");
    private static final Pattern PROGRAM = Pattern.compile("(mvn|fanout|psql|curl|docker|java) ");

    /** Ends at a line break that is neither escaped nor quoted. */
    private static final Pattern COMMAND = Pattern.compile("(?s)(?=\\S)(?:#[^\n]*|\\\\.|\"[^\"]*\"|'[^']*'|[^\n])++");

    static List<ShellBlock> all() throws IOException {
        List<ShellBlock> blocks = new ArrayList<>(of("README.md"));
        blocks.addAll(of("fanout-testkit/benchmarks/README.md"));
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            for (Path file : files.map(ROOT::relativize).sorted().toList()) {
                String page = file.toString();
                if (page.endsWith(".md") && !page.matches(".*/(target|node_modules)/.*")) {
                    blocks.addAll(of(page));
                }
            }
        }
        return blocks;
    }

    static List<ShellBlock> of(String page) throws IOException {
        return FENCE.matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .map(fence -> new ShellBlock(page, commands(fence.group(1), fence.group(2))))
                .filter(block -> !block.commands.isEmpty())
                .toList();
    }

    private static List<String> commands(String language, String text) {
        return switch (language) {
            case "sh", "bash", "shell" ->
                COMMAND.matcher(text).results().map(MatchResult::group).toList();
            case "console" ->
                text.lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith("$ "))
                        .map(line -> line.substring(2))
                        .toList();
            case "" -> PROGRAM.matcher(text.strip()).lookingAt() ? commands("sh", text) : List.of();
            default -> List.of();
        };
    }
}
