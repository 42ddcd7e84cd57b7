// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.seconds;

import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.testkit.simulation.FlowWorkload.Job;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Compares the cause that the status states during a {@link FlowPhase} with the cause that the workload planted. */
final class FlowStatusChecker {

    /** The time in which a node stores a failure. */
    private static final long STORED_AFTER = 2 * SECOND;

    private static final long LATE = 30 * SECOND;

    /** The manual's limit for work that makes no progress. */
    private static final long LISTED_AFTER = 90 * SECOND;

    /** A report of a slow handler can be this old. */
    private static final long REPORT_AGE = MINUTE;

    private final FlowSetup setup;
    private final FlowWorkload workload;
    private final FlowHistory history;

    FlowStatusChecker(FlowSetup setup, FlowWorkload workload, FlowHistory history) {
        this.setup = setup;
        this.workload = workload;
        this.history = history;
    }

    /** Returns what is wrong with the problems that the status lists now. */
    Optional<String> check(List<Problem> problems, long now) {
        for (Problem problem : problems) {
            String truth = contradiction(problem, now);
            if (truth != null) {
                return Optional.of("at " + seconds(now) + " " + truth + ", but the status says " + problem);
            }
        }
        boolean lasting = setup.property() == FlowProperty.BACKOFF || setup.property() == FlowProperty.BOUNDED_FATE;
        return lasting
                        && hasFailed(0, now - LISTED_AFTER)
                        && problems.stream().noneMatch(FlowStatusChecker::namesPlantedFailure)
                ? Optional.of("at " + seconds(now) + " no problem names the failure: " + problems)
                : Optional.empty();
    }

    private @Nullable String contradiction(Problem problem, long now) {
        long backlogSince = workload.jobs().stream()
                .filter(job -> history.doneAt(job) > now)
                .mapToLong(Job::arrival)
                .min()
                .orElse(now);
        if (problem.cause().contains("no delivery is failing")
                && hasFailed(Math.max(backlogSince, now - LATE), now - STORED_AFTER)) {
            return "a call has failed while the backlog waited";
        }
        if (problem.remedy().contains("one at a time") && !wasOnFewEntities(now)) {
            return "the backlog is on many entities";
        }
        if (namesPlantedFailure(problem)
                && problem.kind().equals(workload.isTransient() ? "handler_failing" : "store_down")) {
            return workload.isTransient() ? "the target is down" : "the handler has a bug";
        }
        boolean givenUp =
                problem.kind().equals("parked_events") || problem.kind().equals("dead_queue_items");
        return givenUp && problem.severity() == Severity.ERROR
                ? "every failed event waits for an automatic retry"
                : null;
    }

    private static boolean namesPlantedFailure(Problem problem) {
        return problem.cause().contains("simulated");
    }

    private boolean hasFailed(long from, long until) {
        return history.calls().stream().anyMatch(call -> call.failed != null && call.end >= from && call.end <= until);
    }

    private boolean wasOnFewEntities(long now) {
        for (long time = now; time >= Math.max(0, now - REPORT_AGE); time -= 5 * SECOND) {
            long at = time;
            if (IntStream.range(0, setup.pools()).anyMatch(pool -> isOnFewEntities(pool, at))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the busiest entity needs longer than all threads need for the whole backlog. */
    private boolean isOnFewEntities(int pool, long time) {
        List<Job> backlog = workload.jobs().stream()
                .filter(job -> job.pool() == pool && job.arrival() <= time && history.doneAt(job) > time)
                .toList();
        long most = IdealScheduler.longestChain(backlog, job -> 1);
        return most > 1 && most * setup.concurrency() >= backlog.size();
    }
}
