// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.util.Set;

/** The kinds that probes count with another severity than operators see. A test compares them with the catalogue. */
final class ProbeSeverities {

    private static final Set<String> REPORTED_WARNINGS = Set.of(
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
            "foreign_store",
            "foreign_version");
    private static final Set<String> REPORTED_ERRORS = Set.of("audit_failing", "audit_stopped", "audit_overdue");
    private static final Set<String> FOUND_WARNINGS = Set.of(
            "lost_records",
            "needs_rebuild",
            "parked_events",
            "filter_rollout",
            "dead_queue_items",
            "queue_lost_records",
            "queue_filter_failing");
    private static final Set<String> FOUND_ERRORS = Set.of("retention_near");

    private ProbeSeverities() {}

    static Severity ofReported(Problem problem) {
        return of(problem, REPORTED_WARNINGS, REPORTED_ERRORS);
    }

    /** For a problem that the inspector derives. An application's report of the same name keeps its severity. */
    static Severity ofFound(Problem problem) {
        return of(problem, FOUND_WARNINGS, FOUND_ERRORS);
    }

    private static Severity of(Problem problem, Set<String> warnings, Set<String> errors) {
        if (warnings.contains(problem.kind())) {
            return Severity.WARNING;
        }
        return errors.contains(problem.kind()) ? Severity.ERROR : problem.severity();
    }
}
