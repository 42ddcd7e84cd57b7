// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ActuatorSeverityTest {

    @Test
    void each_kind_shows_its_severity_and_no_report_counts_as_stuck(TestDatabase database) {
        database.reset();
        try (Fanout<?> fanout =
                Fanout.builder(PostgresStore.of(database.pool(4))).build()) {
            fanout.start();
            assertThat(new StatusReport(fanout).summary()).containsEntry("severity", "OK");
            for (ProblemKind kind : ProblemKind.values()) {
                Problem problem = kind.problem(true, "x", "cause", "remedy");
                boolean healthy = problem.severity() != Severity.ERROR;
                fanout.report(problem, Duration.ofHours(1));

                StatusReport report = new StatusReport(fanout);
                Map<String, Object> summary = report.summary();
                assertThat(summary)
                        .as(kind.id())
                        .containsEntry("severity", problem.severity().name());
                assertThat(summary.get("problems"))
                        .asString()
                        .contains("kind=" + kind.id() + ", subject=x, severity=" + problem.severity());
                assertThat(summary).as(kind.id()).containsEntry("healthy", healthy);
                assertThat(report.isStuck()).as(kind.id()).isFalse();
                assertThat(database.column("delete from fanout.problem returning severity"))
                        .as(kind.id())
                        .containsExactly(healthy ? "WARNING" : "ERROR");
            }
        }
    }
}
