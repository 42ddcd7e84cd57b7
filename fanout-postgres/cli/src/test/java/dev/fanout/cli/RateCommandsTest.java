// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.Settings;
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
class RateCommandsTest {

    @Test
    void an_operator_sees_a_throttled_child_and_changes_its_limits(TestDatabase database) throws Exception {
        Map<String, String> environment = Run.environment(database);
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(4)))
                .settings(Settings.defaults()
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(3)))
                .stream("orders", stream -> stream.entities("order"))
                .child(
                        "partner",
                        child -> child.of("orders").rate(Rate.perHour(1)).projection(event -> Outcome.applied()))
                .child("hooks", child -> child.of("orders").queue())
                .build()) {
            node.queue("hooks").register(InstanceSpec.of("acme", "billing"));
            node.start();
            node.inTransaction(tx -> node.append(
                    tx, Append.to("order", "1").eventJson("placed", "{}").eventJson("paid", "{}")));
            eventually(() -> node.rateLimits().list().stream().anyMatch(RateLimits.Limit::throttled));
            database.execute("update fanout.log set committed_at = committed_at - interval '1 minute'");

            assertThat(Run.of(environment, "status").exits(1).out())
                    .contains("partner is throttled to 1/h")
                    .containsPattern("partner +orders +throttled")
                    .containsPattern("partner +1/h +application +1/h +yes");

            assertThat(Run.of(environment, "rate", "set", "partner", "50/s")
                            .exits(0)
                            .out())
                    .contains("is 50/s, until it is reset");
            assertThat(Run.of(environment, "rate", "reset", "partner").exits(0).out())
                    .contains("is 1/h, as declared");
            Run.of(environment, "rate", "set", "hooks", "2/min", "--instance=billing", "--tenant=acme")
                    .exits(0);
            assertThat(Run.of(environment, "rate", "list", "--json")
                            .exits(0)
                            .json()
                            .at("/rateLimits/0")
                            .toString())
                    .isEqualTo(
                            "{\"child\":\"hooks\",\"scope\":\"instance\",\"tenant\":\"acme\",\"instance\":\"billing\","
                                    + "\"rate\":\"2/min\",\"declared\":null,\"overridden\":true,\"throttled\":false}");

            assertThat(Run.of(environment, "rate", "set", "partner", "fast")
                            .exits(64)
                            .err())
                    .contains("not a rate such as");
            assertThat(Run.of(environment, "rate", "set", "hooks", "1/s").err()).contains("is a queue");
            Run.of(environment, "rate", "reset", "hooks", "--rebuild", "--each-instance")
                    .exits(64);
        }
    }
}
