// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Where a rollup starts, and in which schema it keeps its totals. */
@FanoutTest
@Tag("long")
class RollupBeansTest {

    private final TestDatabase database;
    private final Replicas replicas;

    RollupBeansTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private static final String STREAM = "fanout.streams.order.entities=order";

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Mail {
        @FanoutHandler("mail")
        void on(Placed event) {}
    }

    static class Revenue {
        @Bean
        @FanoutProjection(name = "revenue", stream = "order")
        Rollup revenue(Environment properties) {
            Rollup rollup = Rollup.named("revenue", _ -> Contribution.to("all", 10));
            return properties.containsProperty("named") ? rollup.schema("billing") : rollup;
        }
    }

    @Test
    void a_new_rollup_starts_with_the_history() {
        try (Replica first = replicas.start(Mail.class)) {
            first.publish(new Placed("1"));
        }

        replicas.start(Mail.class, Revenue.class, STREAM).publish(new Placed("2"));

        eventually()
                .untilAsserted(
                        () -> assertThat(database.number("select coalesce(sum(amount), 0) from fanout.rollup_total"))
                                .isEqualTo(20));
    }

    @Test
    void a_rollup_must_name_a_schema_that_is_not_the_default() {
        try {
            assertThat(replicas.refusal(Revenue.class, STREAM, "fanout.schema=billing"))
                    .contains(".schema(\"billing\")", "rebuild it, and also rebuild");

            try (Replica billing = replicas.start(Revenue.class, STREAM, "fanout.schema=billing", "named=true")) {
                billing.publish(new Placed("1"));
                eventually().until(() -> database.number("select count(*) from billing.rollup_total") == 1);
            }
        } finally {
            database.execute("drop schema billing cascade");
        }
    }
}
