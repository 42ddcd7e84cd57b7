// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.jdbc.internal.SqlFiles;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An existing database installs a definition only with a migration that names it, so each change needs one. */
class DefinitionDigestsTest {

    /** The migrations up to this one contain their definitions. */
    private static final int LAST_WITH_BODIES = 76;

    private static final String DIGESTS = "definition-digests.txt";

    private final Map<String, String> definitions = new Definitions(Statements::raw).statements();
    private final List<Migration> migrations = Migration.all();

    @Test
    void a_changed_definition_has_a_new_migration_that_names_it() throws NoSuchAlgorithmException {
        List<String> recorded = SqlFiles.read(getClass(), DIGESTS)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .toList();
        List<String> remedies = new ArrayList<>();
        for (Map.Entry<String, String> definition : definitions.entrySet()) {
            String name = definition.getKey();
            int version = lastVersionNaming(name);
            String prefix = name + " V" + version + " ";
            String line = prefix + digest(definition.getValue());
            if (recorded.contains(line)) {
                continue;
            }
            String record = "put '" + line + "' into " + DIGESTS;
            String migrate = name + " is new or has changed: add the line ${define:" + name + "} to a new migration";
            if (version == LAST_WITH_BODIES) {
                remedies.add(migrate);
            } else if (recorded.stream().anyMatch(old -> old.startsWith(prefix))) {
                remedies.add(migrate + ". Only if V" + version + " is unreleased, " + record + " instead");
            } else {
                remedies.add(record);
            }
        }

        assertThat(remedies).isEmpty();
        assertThat(recorded)
                .as("one line per definition in " + DIGESTS + ". Drop a removed definition in a migration")
                .map(line -> line.split(" ", 2)[0])
                .containsExactlyInAnyOrderElementsOf(definitions.keySet());
    }

    @Test
    void a_migration_names_only_definitions_that_exist_or_that_a_later_one_drops() {
        for (int i = LAST_WITH_BODIES; i < migrations.size(); i++) {
            String later = Migration.rawText(migrations.subList(i + 1, migrations.size()));
            assertThat(Definitions.namedIn(text(i + 1)))
                    .as(migrations.get(i).script())
                    .allMatch(name -> definitions.containsKey(name)
                            || Pattern.compile("drop (function|view) if exists [^;]*\\." + name + "\\b")
                                    .matcher(later)
                                    .find());
        }
    }

    @Test
    void a_later_migration_replaces_no_definition_itself() {
        assertThat(Migration.rawText(migrations.subList(LAST_WITH_BODIES, migrations.size())))
                .as("change the file in definition/, and add ${define:name} to the migration")
                .doesNotContainPattern("(?i)create or replace (function|view)");
    }

    @Test
    void every_file_is_listed() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/main/resources/dev/fanout/postgres/definition"))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrderElementsOf(Definitions.FILES);
        }
    }

    private int lastVersionNaming(String name) {
        int version = migrations.size();
        while (version > LAST_WITH_BODIES && !Definitions.namedIn(text(version)).contains(name)) {
            version--;
        }
        return version;
    }

    private String text(int version) {
        return Statements.raw(migrations.get(version - 1).path());
    }

    private static String digest(String sql) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(sql.getBytes(UTF_8)), 0, 8);
    }
}
