// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Limits the size of the design. A change that needs one more removes another, and each release lowers the limits to its counts. */
class DesignLimitsTest {

    private static final int MAX_TABLES = 72;
    private static final int MAX_PROBLEM_KINDS = 93;
    private static final int MAX_STORE_METHODS = 340;
    private static final int MAX_STARTER_LINES = 17_235;

    private static final Pattern TABLE_STATEMENT = Pattern.compile(
            "(?im)^\\s*(create|drop) (?:unlogged )?table (?:if (?:not )?exists )?\"?fanout\"?\\.\"?(\\w+)");

    /** Counts the tables that the install script creates and does not drop, with the history of migrations. */
    @Test
    void the_number_of_tables_does_not_grow() {
        Set<String> tables = new TreeSet<>();
        TABLE_STATEMENT.matcher(PostgresStore.script("fanout")).results().forEach(statement -> {
            if (statement.group(1).equalsIgnoreCase("create")) {
                tables.add(statement.group(2));
            } else {
                tables.remove(statement.group(2));
            }
        });

        assertThat(tables).contains("event", "flyway_schema_history").hasSizeLessThanOrEqualTo(MAX_TABLES);
    }

    @Test
    void the_number_of_problem_kinds_does_not_grow() {
        assertThat(ProblemKind.values()).hasSizeLessThanOrEqualTo(MAX_PROBLEM_KINDS);
    }

    /** Counts every line of the main sources. Logic belongs in the core, where the simulator runs it and plain Java gets it. */
    @Test
    void the_starter_does_not_grow() throws IOException {
        long lines = 0;
        try (Stream<Path> files = Files.walk(Path.of("../spring-boot-starter/src/main/java"))) {
            for (Path source : files.filter(Files::isRegularFile).toList()) {
                lines += Files.readAllLines(source).size();
            }
        }

        assertThat(lines).as("lines of the starter").isBetween(1L, (long) MAX_STARTER_LINES);
    }

    /** Counts the abstract methods of the top-level interfaces in {@code internal.store}. Each overload counts. */
    @Test
    void the_number_of_store_methods_does_not_grow() {
        long methods = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests()).importPackagesOf(Storage.class).stream()
                        .filter(JavaClass::isInterface)
                        .filter(JavaClass::isTopLevelClass)
                        .flatMap(part -> part.getMethods().stream())
                        .filter(method -> method.getModifiers().contains(JavaModifier.ABSTRACT))
                        .count();

        assertThat(methods).as("abstract methods in internal.store").isBetween(1L, (long) MAX_STORE_METHODS);
    }
}
