// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.properties;

import static java.util.stream.Collectors.toMap;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A fenced block of the manual.
 *
 * @param page the path from the repository's root
 */
record Block(String page, long line, String text) {

    private static final Path ROOT = Path.of("..", "..", "..");

    /** Returns the blocks of a language on every page. */
    static List<Block> all(String language) throws IOException {
        List<Block> blocks = new ArrayList<>(of("README.md", language));
        for (String folder : List.of("docs", "docs/guide", "docs/recipes", "docs/reference", "docs/maintainers")) {
            try (Stream<Path> files = Files.list(ROOT.resolve(folder))) {
                files.map(file -> folder + "/" + file.getFileName())
                        .filter(page -> page.endsWith(".md"))
                        .sorted()
                        .forEach(page -> blocks.addAll(of(page, language)));
            }
        }
        return blocks;
    }

    static List<Block> of(String page, String language) {
        String text = read(page);
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(text)
                .results()
                .map(match -> new Block(
                        page, text.substring(0, match.start(1)).lines().count(), match.group(1)))
                .toList();
    }

    static String read(String page) {
        try {
            return Files.readString(ROOT.resolve(page));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Map<String, String> properties() {
        var properties = new Properties();
        try {
            properties.load(new StringReader(text));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties.stringPropertyNames().stream().collect(toMap(key -> key, properties::getProperty));
    }

    @Override
    public String toString() {
        return page + ":" + line;
    }
}
