// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ResolveCommandTest {

    @Test
    void one_command_resolves_all_handlers_that_cannot_be_rebuilt(TestDatabase database) {
        Map<String, String> environment = Run.environment(database);
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.dataSource())).stream(
                        "orders", stream -> stream.entities("order"))
                .child("mail", child -> child.of("orders").projection(event -> Outcome.applied()))
                .child("sms", child -> child.of("orders").projection(event -> Outcome.applied()))
                .build()) {
            fanout.start();
            await().atMost(Duration.ofMinutes(1)).until(() -> database.number("select count(*) from fanout.node") == 1);
            fanout.restored();

            assertThat(Run.of(environment, "status", "--json").out())
                    .contains("fanout resolve needs_rebuild mail", "fanout resolve needs_rebuild --all")
                    .doesNotContain("fanout rebuild", "#no-reset");
            Run.of(environment, "resolve", "needs_rebuild", "--yes").exits(64);
            Run.of(environment, "resolve", "needs_rebuild", "mail", "--all", "--yes")
                    .exits(64);
            assertThat(Run.of(environment, "resolve", "needs_rebuild", "--all")
                            .exits(5)
                            .err())
                    .contains("mail, sms");

            Run.of(environment, "resolve", "needs_rebuild", "--all", "--yes").exits(0);

            assertThat(Run.of(environment, "status").out()).doesNotContain("needs a rebuild");
            Run.of(environment, "resolve", "needs_rebuild", "--all").exits(0);
        }
    }
}
