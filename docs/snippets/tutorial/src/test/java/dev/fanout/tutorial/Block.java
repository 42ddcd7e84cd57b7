// SPDX-License-Identifier: Apache-2.0
package dev.fanout.tutorial;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A fenced block of a page of the guide.
 *
 * @param caption the last line of text above the block
 */
record Block(String caption, String language, String text) {

    private static final Pattern BLOCK = Pattern.compile("(?m)^(.*)\n+```(\\w+)\n((?s:.*?))```");

    static List<Block> of(String page) throws IOException {
        Path root = Path.of("").toAbsolutePath();
        while (!Files.exists(root.resolve("docs/guide"))) {
            root = root.getParent();
        }
        return BLOCK.matcher(Files.readString(root.resolve("docs/guide").resolve(page)))
                .results()
                .map(match -> new Block(match.group(1), match.group(2), match.group(3)))
                .toList();
    }
}
