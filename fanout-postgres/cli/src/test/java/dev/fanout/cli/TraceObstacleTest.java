// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@FanoutTest
class TraceObstacleTest {

    @Test
    void an_event_behind_a_failure_says_why_it_waits(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                        "orders", stream -> stream.entities("order"))
                .child("mail", child -> child.of("orders").projection(_ -> Outcome.retry(Duration.ofHours(2))))
                .build()) {
            fanout.start();
            for (String id : List.of("1", "2")) {
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("order", id).eventJson("Placed", "{}")));
            }

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(Run.of(Run.environment(database), "trace", "order", "2")
                                    .out())
                            .contains("pending", "waits because the handler is failing"));
        }
    }
}
