// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

@FanoutTest
@Tag("long")
class SettingsCommandTest {

    private Map<String, String> environment = Map.of();

    @Test
    void the_effective_settings_follow_a_deploy_and_outlast_the_application(TestDatabase database) throws Exception {
        database.reset();
        environment = Run.environment(database);
        DataSource pool = database.pool(6);
        try (Fanout<Connection> node = release(pool, 4)) {
            assertThat(run("charge").err()).contains("No node has stored");
            node.start();
            node.queue("mail")
                    .consume(ConsumerSpec.of(item -> Outcome.applied()).concurrency(7));
            eventually(() -> json("mail").path("concurrency").asInt(0) == 7);

            assertThat(run("charge").err()).isEmpty();
            assertThat(run("charge").out())
                    .containsPattern("stream +orders")
                    .containsPattern("concurrency +4 per partition")
                    .containsPattern("maxAttempts +3")
                    .containsPattern("fallback +yes")
                    .containsPattern("timeout +45s")
                    .containsPattern("retrySchedule +10s, 1m\\b")
                    .containsPattern("noRetryOn +java.lang.ArithmeticException")
                    .containsPattern("joins +no")
                    .containsPattern("charge +50/s +application");
            assertThat(run("sales").out()).containsPattern("joins +yes, inferred");
            assertThat(json("ledger").get("joins").asString()).isEqualTo("declared");
            assertThat(json("placed").get("joins").asString()).isEqualTo("undecided");
            assertThat(run("mail").out())
                    .containsPattern("concurrency +7 per process")
                    .doesNotContain("joins");
        }
        try (Fanout<Connection> node = release(pool, 8)) {
            node.start();
            eventually(() -> json("charge").get("concurrency").asInt() == 8);
        }

        assertThat(run("charge").err()).contains("No node runs charge");
        assertThat(json("charge").get("retryScheduleMillis")).hasToString("[10000,60000]");
        assertThat(json("sales").get("maxAttempts").isNull()).isTrue();
        assertThat(json("mail").get("concurrency").asInt())
                .as("kept by a process without consumers")
                .isEqualTo(7);
        assertThat(Run.of(environment, "settings", "chrage").exits(4).err()).contains("charge");
    }

    private static Fanout<Connection> release(DataSource pool, int concurrency) {
        return Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .handlerTimeout(Duration.ofSeconds(45))
                        .retrySchedule(List.of(Duration.ofSeconds(10), Duration.ofMinutes(1))))
                .stream("orders", stream -> stream.entities("order", "customer"))
                .child(
                        "charge",
                        child -> child.of("orders")
                                .projection(event -> Outcome.applied())
                                .concurrency(concurrency)
                                .maxAttempts(3)
                                .fallback((event, cause) -> {})
                                .noRetryOn(ArithmeticException.class)
                                .rate(Rate.parse("50/s")))
                .child("sales", child -> child.of("orders").transactional((event, tx) -> Outcome.applied()))
                .child(
                        "ledger",
                        child -> child.of("orders").joins(true).transactional((event, tx) -> Outcome.applied()))
                .child(
                        "placed",
                        child -> child.of("orders")
                                .filter(Filter.type("order.placed"))
                                .transactional((event, tx) -> Outcome.applied()))
                .child("mail", child -> child.of("orders").queue())
                .build();
    }

    private Run run(String child) {
        return Run.of(environment, "settings", child).exits(0);
    }

    private JsonNode json(String child) {
        return Run.of(environment, "settings", child, "--json").exits(0).json();
    }
}
