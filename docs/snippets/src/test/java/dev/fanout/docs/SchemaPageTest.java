// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares database.md with a migrated database. */
@FanoutTest
class SchemaPageTest {

    private static final Pattern NAME = Pattern.compile("`(\\w+)`");

    @Test
    void the_page_lists_existing_tables_and_all_that_store_payloads(TestDatabase database) throws IOException {
        assertThat(documented("Tables"))
                .isSubsetOf(database.column("select tablename from pg_tables where schemaname = 'fanout'"))
                .contains("event")
                .containsAll(database.column("""
                        select table_name::text
                          from information_schema.columns join information_schema.tables using (table_schema, table_name)
                         where table_schema = 'fanout' and table_type = 'BASE TABLE'
                           and (column_name in ('payload', 'headers') or column_name = 'state' and data_type = 'jsonb')"""));
    }

    @Test
    void other_pages_give_the_number_of_tables(TestDatabase database) throws IOException {
        long tables = database.number("select count(*) from pg_tables where schemaname = 'fanout'");
        assertThat(Files.readString(Path.of("../../README.md"))).contains("adds " + tables + " tables");
        assertThat(Files.readString(Path.of("../guide/why.md"))).contains("adds " + tables + " tables");
        assertThat(Files.readString(Path.of("../maintainers/benchmarks.md")))
                .contains("| Tables | 0 | 1 | " + tables + " |");
    }

    @Test
    void the_page_lists_every_view(TestDatabase database) throws IOException {
        assertThat(documented("Views"))
                .containsExactlyInAnyOrderElementsOf(
                        database.column("select viewname from pg_views where schemaname = 'fanout'"));
    }

    /** The names in the first column of a section's table. */
    private static List<String> documented(String section) throws IOException {
        return Files.readAllLines(Path.of("..", "reference", "database.md")).stream()
                .dropWhile(line -> !line.equals("## " + section))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("| `"))
                .flatMap(line ->
                        NAME.matcher(line.substring(0, line.indexOf(" | "))).results())
                .map(name -> name.group(1))
                .toList();
    }
}
