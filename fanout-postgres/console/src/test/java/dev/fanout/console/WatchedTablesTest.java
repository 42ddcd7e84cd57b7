// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console shows what a node has stored about a definition, while no node runs. */
@Tag("long")
@FanoutTest
class WatchedTablesTest {

    private static final String PAGE = "/documents?name=item";

    @Test
    void shows_lookups_and_indexes_as_text_and_the_last_sweep(TestDatabase database) {
        database.reset();
        Fanout.builder(PostgresStore.of(database.dataSource())).build().close();
        database.execute("insert into fanout.document_definition (name, fingerprint) values ('item', 'f')");
        try (Fanout<Connection> tool = Fanout.builder(
                        PostgresStore.builder(database.pool(4)).administrative().build())
                .build()) {
            Browser browser = new Browser(Console.builder(tool).build());
            assertThat(browser.page(PAGE)).contains("No sweep has finished", "No node has reported a watched table");

            database.execute("""
                    insert into fanout.document_watch values
                        ('item', 1, 'f', 'public.item', '{id}', '{id}', null, true, '{}'),
                        ('item', 2, 'f', 'public.settings', '{}', '{currency}', null, false, '{}'),
                        ('item', 3, 'f', '<x>table', '{<x>key}', '{<x>column}', 'select <x>', true, '{create index <x>}')
                    """);
            database.execute("insert into fanout.document_sweep (definition, fingerprint, swept_at, repairs)"
                    + " values ('item', 'f', now() - interval '3 hours', 7)");

            assertThat(browser.page(PAGE))
                    .contains("&lt;x&gt;table", "&lt;x&gt;key", "&lt;x&gt;column", "select &lt;x&gt;")
                    .containsOnlyOnce("The key is the id")
                    .containsOnlyOnce("A change refreshes all documents")
                    .containsOnlyOnce("Lacks an index")
                    .contains("create index &lt;x&gt;;", "sweep ended 3h ago", "7 repaired")
                    .doesNotContain("<x>");
            assertThat(browser.page("/documents")).contains("3h ago", "7 repaired");
        }
    }
}
