// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Runs the SQL of sql-append.md. */
@FanoutTest
class SqlAppendTest {

    private static final Path PAGE = Path.of("..", "sql-append.md");

    @Test
    void the_examples_reach_a_projection(TestDatabase database) throws IOException {
        List<String> examples = Pattern.compile("```sql\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(examples).hasSize(3);
        List<String> seen = new CopyOnWriteArrayList<>();
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child(
                        "search",
                        c -> c.of("assets").projection(event -> {
                            seen.add(event.entity().id() + " " + event.type() + " "
                                    + event.payload().json());
                            return Outcome.applied();
                        }))
                .build()) {
            fanout.start();

            database.execute(examples.get(0));
            database.execute(examples.get(1));
            database.execute("insert into asset values (1, 'pump')");
            database.execute(examples.get(2));
            database.execute(examples.get(2));
            database.execute("update asset set name = 'valve'; delete from asset");

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(seen)
                            .containsExactlyInAnyOrder(
                                    "42 asset.renamed {\"name\": \"pump-7\"}",
                                    "1 asset.saved {\"id\": 1, \"name\": \"pump\"}",
                                    "1 asset.imported {\"id\": 1, \"name\": \"pump\"}",
                                    "1 asset.saved {\"id\": 1, \"name\": \"valve\"}",
                                    "1 asset.deleted null"));
        }
        assertThat(database.column("select unnest(proargnames) from pg_proc where oid = 'fanout.emit'::regproc"))
                .as("every argument is documented")
                .allSatisfy(name -> assertThat(Files.readString(PAGE)).contains("`" + name + "`"));
    }
}
