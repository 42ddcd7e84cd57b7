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
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ActuatorSeverityTest {

    /** Kinds whose reports earlier releases store and count with the opposite severity, or must not count as errors. */
    private static final Set<String> CHANGED = Set.of(
            "late_start",
            "data_lost",
            "items_skipped",
            "items_unhandled",
            "ignored_tenant",
            "filter_rollout",
            "name_conflict",
            "handler_detached",
            "events_not_routed",
            "timer_refused",
            "document_child",
            "foreign_version",
            "audit_failing",
            "audit_stopped",
            "audit_overdue");

    @Test
    void each_kind_shows_its_severity_and_keeps_its_effect_on_health(TestDatabase database) {
        database.reset();
        try (Fanout<?> fanout =
                Fanout.builder(PostgresStore.of(database.pool(4))).build()) {
            fanout.start();
            assertThat(new StatusReport(fanout).summary()).containsEntry("severity", "OK");
            for (ProblemKind kind : ProblemKind.values()) {
                Problem problem = kind.problem(true, "x", "cause", "remedy");
                boolean healthy = (problem.severity() == Severity.WARNING) != CHANGED.contains(kind.id());
                fanout.report(problem, Duration.ofHours(1));

                StatusReport report = new StatusReport(fanout);
                Map<String, Object> summary = report.summary();
                assertThat(summary)
                        .as(kind.id())
                        .containsEntry("severity", problem.severity().name());
                assertThat(summary.get("problems"))
                        .asString()
                        .contains("kind=" + kind.id() + ", subject=x, severity=" + problem.severity());
                assertThat(report.isHealthy()).as(kind.id()).isEqualTo(healthy);
                assertThat(database.column("delete from fanout.problem returning severity"))
                        .as(kind.id())
                        .containsExactly(healthy ? "WARNING" : "ERROR");
            }
        }
    }
}
