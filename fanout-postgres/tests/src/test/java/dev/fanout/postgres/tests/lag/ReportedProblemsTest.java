// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ReportedProblemsTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Problem WARNING = new Problem("a_gap", "it's", Severity.WARNING, "a gap", "close it");
    private static final Problem ERROR = new Problem("wrong", "search", Severity.ERROR, "it is wrong", "rebuild it");

    ReportedProblemsTest(TestDatabase database) {
        database.reset();
    }

    private static Fanout<Connection> open(TestDatabase database) {
        return Fanout.builder(PostgresStore.of(database.dataSource())).build();
    }

    @Test
    void another_process_shows_a_problem_until_it_is_resolved_or_expires(TestDatabase database) {
        try (Fanout<Connection> reporter = open(database);
                Fanout<Connection> reader = open(database)) {
            reporter.report(WARNING, HOUR);
            assertThat(reader.status().isHealthy()).isTrue();

            reporter.report(ERROR, HOUR);
            assertThat(reader.status().problems()).containsExactly(ERROR, WARNING);
            assertThat(reader.inspect().observeStatus().isHealthy()).isFalse();

            reader.resolve("a_gap", "it's");
            assertThat(reader.status().problems()).containsExactly(ERROR);

            reporter.report(ERROR, Duration.ofMillis(1));
            await().atMost(Engines.PATIENCE).until(() -> reader.status().isHealthy());
            reporter.report(new Problem("a_gap", "\0", Severity.WARNING, "\0", "\0"), HOUR);
            assertThat(database.column("select kind from fanout.problem")).containsExactly("a_gap");
        }
    }

    @Test
    void an_invalid_kind_is_refused() {
        assertThatThrownBy(() -> new Problem("No Kind", "", Severity.ERROR, "", ""))
                .hasMessageContaining("lowercase letters");
    }
}
