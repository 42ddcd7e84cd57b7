// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The text of the status gives a problem's own advice where the usual next command would hide it. */
@Tag("long")
@FanoutTest
class SpecificRemedyTest {

    private final TestDatabase database;

    SpecificRemedyTest(TestDatabase database) {
        database.reset();
        this.database = database;
    }

    @Test
    void a_moved_database_names_the_command_that_confirms_the_move() {
        try (var node = build()) {
            node.start();
        }
        database.execute("update fanout.incarnation set system = system - 1");
        try (var node = build()) {
            node.start();
            eventually(() -> status().contains("needs a rebuild"));

            assertThat(status()).contains("cannot know", "fanout upgraded");
        }
    }

    @Test
    void a_slow_handler_is_told_its_concurrency() throws Exception {
        try (var node = build()) {
            List<Append> backlog = IntStream.range(0, 2_000)
                    .mapToObj(id -> Append.to("order", "o" + id).eventJson("placed", "{}"))
                    .toList();
            node.inTransaction(tx -> node.append(tx, backlog));
            database.execute("update fanout.event set occurred_at = occurred_at - interval '1 minute'");
            node.start();
            eventually(() -> database.number("select count(*) from fanout.log") == backlog.size());
            database.execute("update fanout.log set committed_at = committed_at - interval '1 minute'");
            await().pollInterval(Duration.ofSeconds(1))
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> status().contains("its handler takes"));

            assertThat(status()).contains("concurrency(");
        }
    }

    private String status() {
        return Run.of(Run.environment(database), "status").out().replaceAll("\\s+", " ");
    }

    private Fanout<Connection> build() {
        return Fanout.builder(PostgresStore.of(database.dataSource())).stream("orders", s -> s.entities("order"))
                .child(
                        "mail",
                        c -> c.of("orders").projection(event -> {
                            Thread.sleep(100); // simulated work
                            return Outcome.applied();
                        }))
                .build();
    }
}
