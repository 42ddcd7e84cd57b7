// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node of release 0.13 stores {@code kafka_policy_unknown} without an expiry. */
@FanoutTest
@Tag("long")
class RemovedProblemKindTest {

    @Test
    void the_status_omits_the_row_and_the_next_report_deletes_it(TestDatabase database) {
        database.reset();
        try (Fanout<Connection> fanout = Engines.on(database.dataSource())
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(new Reporting()))
                .build()) {
            database.execute("""
                    insert into fanout.problem (kind, subject, severity, cause, remedy, expires_at)
                    values ('kafka_policy_unknown', 'search/orders', 'WARNING', 'why', 'how', now() + interval '99 years')""");
            assertThat(fanout.status().problems()).extracting(Problem::kind).doesNotContain("kafka_policy_unknown");

            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(database.column("select kind from fanout.problem"))
                            .containsExactly("moved"));
        }
    }

    public static final class Reporting implements Projection {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public List<Problem> storeProblems() {
            return List.of(new Problem("moved", "orders", Severity.WARNING, "keys moved", "republish"));
        }
    }
}
