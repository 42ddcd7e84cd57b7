// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares docs/schema with a migrated database. With {@code -Dfanout.schema.write}, writes the files first. */
@FanoutTest
class SchemaSnapshotTest {

    private static final Path DIRECTORY = Path.of("..", "schema");
    private static final String REMEDY = "docs/schema is outdated: run this test with -Dfanout.schema.write";

    @Test
    void the_snapshot_matches_the_migrations(TestDatabase database) throws IOException {
        Map<String, String> expected = SchemaSnapshot.of(database);
        if (System.getProperty("fanout.schema.write") != null) {
            write(expected);
        }

        assertThat(committed()).as(REMEDY).containsExactlyInAnyOrderElementsOf(expected.keySet());
        expected.forEach((name, text) -> assertThat(DIRECTORY.resolve(name))
                .as(REMEDY)
                .usingCharset(StandardCharsets.UTF_8)
                .hasContent(text));
    }

    private static void write(Map<String, String> files) throws IOException {
        Files.createDirectories(DIRECTORY);
        for (String name : committed()) {
            Files.delete(DIRECTORY.resolve(name));
        }
        for (Map.Entry<String, String> file : files.entrySet()) {
            Files.writeString(DIRECTORY.resolve(file.getKey()), file.getValue());
        }
    }

    private static List<String> committed() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".sql"))
                    .toList();
        }
    }
}
