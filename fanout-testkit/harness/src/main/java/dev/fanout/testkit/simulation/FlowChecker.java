// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowHistory.LATENCY;
import static dev.fanout.testkit.simulation.FlowWorkload.HANG;
import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.NEVER;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.seconds;

import dev.fanout.testkit.simulation.FlowHistory.Call;
import dev.fanout.testkit.simulation.FlowHistory.Usage;
import dev.fanout.testkit.simulation.FlowWorkload.Job;
import dev.fanout.testkit.simulation.FlowWorkload.Role;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Checks the {@linkplain FlowProperty properties} of a finished {@link FlowPhase}.
 *
 * <p>Speed is measured twice. The idle time compares the engine with an ideal scheduler in the engine's own state at each
 * moment, which is fair for any order of calls. The finishing time compares it with an {@link IdealScheduler} on the whole
 * workload, which also shows wasted calls.
 *
 * <p>The numbers from the manual are repeated here, so that a change of the engine's constants fails the check.
 */
final class FlowChecker {

    private static final double UTILIZATION = 0.9;
    private static final double RETRY_SHARE = 0.25;
    private static final int ATTEMPTS = 5;

    private static final List<Integer> TRANSIENT_SCHEDULE_SECONDS = List.of(5, 10, 20, 45, 45, 45, 45, 45, 45, 45);
    private static final int CALLS_IN_FIRST_MINUTE = 450;
    private static final int CALLS_IN_LATER_MINUTE = 150;

    /** A projection with one thread keeps its order for five seconds, and its back-off restarts with the samples. */
    private static final int ORDERED_CALLS_IN_FIRST_MINUTE = 480;

    /** A consumer cannot sample its queue, so it works through what may be a run of poison items at this rate. */
    private static final int CALLS_BEHIND_POISON = 100;

    /** An ideal scheduler that makes few calls in an outage needs this long to notice its end. */
    private static final long MAX_NOTICE = MINUTE;

    /** The time to read parked events, and for a first backoff. */
    private static final long GRACE = 2 * SECOND;

    private final FlowSetup setup;
    private final FlowWorkload workload;
    private final FlowHistory history;
    private final long end;
    private final BiConsumer<FlowProperty, String> violations;

    FlowChecker(
            FlowSetup setup,
            FlowWorkload workload,
            FlowHistory history,
            long end,
            BiConsumer<FlowProperty, String> violations) {
        this.setup = setup;
        this.workload = workload;
        this.history = history;
        this.end = end;
        this.violations = violations;
    }

    /** Checks the run, given the entities that are parked or have a dead item at its end. */
    void check(Set<Integer> givenUp) {
        for (int pool = 0; pool < setup.pools(); pool++) {
            switch (setup.property()) {
                case NO_IDLE_THREAD -> checkSpeed(pool, 0, UTILIZATION, 0);
                case ISOLATION -> checkIsolation(pool);
                case BACKOFF -> checkBackoff(pool);
                case RECOVERY -> checkRecovery(pool);
                case BOUNDED_FATE, TRUE_STATUS -> {}
            }
        }
        Set<Integer> culprits = new HashSet<>();
        for (Job job : workload.jobs()) {
            if (job.role() != Role.CULPRIT) {
                checkInnocent(job, givenUp.contains(job.entity()));
            } else if (!culprits.add(job.entity())) {
                checkFate(job, history.blamesOf(job).isEmpty(), "overtook an event that failed");
            } else if (setup.property() == FlowProperty.BOUNDED_FATE) {
                checkCulprit(job, givenUp.contains(job.entity()));
            }
        }
    }

    private void checkSpeed(int pool, long from, double share, long allowance) {
        boolean recovering = setup.property() == FlowProperty.RECOVERY;
        Usage usage = history.usage(pool, from + (recovering ? allowance : 0), end, recovering);
        check(
                usage.idle() <= (1 - UTILIZATION) * (usage.busy() + usage.idle()) + SECOND / 2,
                "the threads of pool " + pool + " worked for " + seconds(usage.busy()) + ", and were idle for "
                        + seconds(usage.idle()) + " while entities were ready");

        // The ideal scheduler calls each culprit once, because it cannot foresee the failure, and never retries it.
        Set<Integer> culprits = new HashSet<>();
        List<Job> jobs = workload.jobs().stream()
                .filter(job -> job.pool() == pool && history.doneAt(job) >= from)
                .filter(job -> job.role() != Role.CULPRIT || culprits.add(job.entity()))
                .toList();
        ToLongFunction<Job> nanos = job -> switch (job.role()) {
            case CULPRIT -> workload.failureNanos();
            case HANGING -> HANG + job.nanos();
            case INDEPENDENT, DEPENDENT -> job.nanos();
        };
        long ideal = IdealScheduler.finish(jobs, nanos, setup.concurrency(), from);
        long order = setup.concurrency() == 1 ? 0 : IdealScheduler.longestChain(jobs, nanos) + longestBatch(pool);
        long limit = from + (long) ((ideal - from + collateral(pool, from)) / share) + order + allowance + LATENCY;
        jobs.stream()
                .filter(job -> workload.isDeliverable(job) && history.doneAt(job) > limit)
                .findFirst()
                .ifPresent(job -> check(
                        false,
                        "an ideal scheduler that starts at " + seconds(from) + " finishes pool " + pool + " at "
                                + seconds(ideal) + ", but at " + seconds(limit) + " the engine has not finished "
                                + history.describe(job)));
    }

    /** Returns the time that no scheduler can save if a failure takes other events of its batch or transaction along. */
    private long collateral(int pool, long from) {
        if (!setup.failsTogether()) {
            return 0;
        }
        return history.calls().stream()
                .filter(call -> call.pool() == pool && call.start >= from && !call.failsAgain)
                .filter(call -> call.failed != null || history.doneAt(call.jobs.get(0)) > call.end)
                .mapToLong(call -> Math.min(end, call.end) - call.start + (call.failed == null ? 0 : SECOND))
                .sum();
    }

    private long longestBatch(int pool) {
        return history.calls().stream()
                .filter(call -> call.pool() == pool && call.jobs.size() > 1)
                .mapToLong(call -> Math.min(end, call.end) - call.start)
                .max()
                .orElse(0);
    }

    private void checkIsolation(int pool) {
        long until = workload.jobs().stream()
                .filter(job -> job.pool() == pool && workload.isDeliverable(job))
                .mapToLong(job -> Math.min(end, history.doneAt(job)))
                .max()
                .orElse(0);
        long retrying = history.usage(pool, 0, until, true).retrying();
        // Retries that started while nothing else was ready cannot be preempted.
        long unavoidable = workload.failureNanos() * Math.max(1, setup.concurrency() / 4);
        check(
                retrying <= RETRY_SHARE * until * setup.concurrency() + unavoidable,
                "while healthy events waited, retries that failed again took " + seconds(retrying) + " of the "
                        + seconds(until * setup.concurrency()) + " of pool " + pool);
        checkSpeed(pool, 0, UTILIZATION * (1 - RETRY_SHARE), workload.failureNanos());
    }

    private void checkBackoff(int pool) {
        boolean ordered = setup.kind() != FlowSetup.Kind.CONSUMER && setup.concurrency() == 1;
        int inFirstMinute = ordered ? ORDERED_CALLS_IN_FIRST_MINUTE : CALLS_IN_FIRST_MINUTE;
        for (long from = workload.outageFrom(); from + MINUTE <= end; from += MINUTE) {
            long start = from;
            long calls = history.calls().stream()
                    .filter(call -> call.pool() == pool && call.start >= start && call.start < start + MINUTE)
                    .count();
            int limit = from == workload.outageFrom()
                    ? inFirstMinute
                    : CALLS_IN_LATER_MINUTE + (setup.kind() == FlowSetup.Kind.CONSUMER ? CALLS_BEHIND_POISON : 0);
            check(
                    calls <= limit,
                    "pool " + pool + " made " + calls + " calls in the minute from " + seconds(from) + ", and " + limit
                            + " are allowed");
        }
    }

    /** The engine knows that the outage is over when an event that has failed succeeds. */
    private void checkRecovery(int pool) {
        Predicate<Job> hasFailed = job -> job.pool() == pool
                && job.role() == Role.DEPENDENT
                && history.callsOf(job).stream().anyMatch(call -> job.equals(call.failed));
        List<Job> failed = workload.jobs().stream().filter(hasFailed).toList();
        long over = workload.outageUntil();
        long noticed = failed.stream().mapToLong(history::doneAt).min().orElse(over);
        long longestCall = Math.max(
                workload.failureNanos(),
                workload.jobs().stream().mapToLong(Job::nanos).max().orElse(0));
        // A backoff that doubles is at most as long as the failures before it.
        long notice = Math.min(MAX_NOTICE, over - workload.outageFrom() + 5 * SECOND)
                + 4 * longestCall
                + longestBatch(pool)
                + GRACE;
        check(
                noticed <= over + notice,
                "the first retry of pool " + pool + " succeeded at " + seconds(noticed) + ", over " + seconds(notice)
                        + " after the outage");
        if (noticed < NEVER) {
            // One success does not prove that every entity has recovered, so the retries may start slowly.
            checkSpeed(pool, noticed, UTILIZATION, GRACE + 2 * longestCall);
        }
    }

    private void checkInnocent(Job job, boolean givenUp) {
        checkFate(job, !givenUp, "is parked or dead");
        if (setup.property() == FlowProperty.BOUNDED_FATE) {
            checkFate(job, history.doneAt(job) < NEVER, "was not delivered");
        }
        if (!setup.failsTogether()) {
            long successes = history.callsOf(job).stream()
                    .filter(call -> call.acknowledges(job))
                    .count();
            checkFate(job, successes <= 1, "was repeated after its success");
        }
    }

    private void checkCulprit(Job job, boolean givenUp) {
        List<Call> blames = history.blamesOf(job);
        // The handler cannot see which events share a transaction, and so counts the call that splits it.
        int attempts = ATTEMPTS + (setup.kind() == FlowSetup.Kind.TRANSACTIONAL ? 1 : 0);
        checkFate(job, history.callsOf(job).size() >= ATTEMPTS, "got fewer than " + ATTEMPTS + " attempts");
        long unblamed = history.callsOf(job).stream()
                .filter(call -> job.equals(call.failed) && !call.blames)
                .count();
        checkFate(job, unblamed <= 4, "failed " + unblamed + " batches");
        checkFate(job, history.callsOf(job).size() > ATTEMPTS, "was not retried after its attempts");
        checkFate(job, !givenUp || setup.kind() != FlowSetup.Kind.CONSUMER, "is dead before its retries have ended");
        long due = blames.size() > attempts ? blames.get(ATTEMPTS - 1).start : 0;
        for (int retry = 0; attempts + retry < blames.size(); retry++) {
            due += SECOND * TRANSIENT_SCHEDULE_SECONDS.get(Math.min(retry, TRANSIENT_SCHEDULE_SECONDS.size() - 1));
            checkFate(
                    job,
                    blames.get(attempts + retry).start >= due,
                    "got scheduled retry " + (retry + 1) + " before " + seconds(due));
        }
    }

    private void check(boolean holds, String observation) {
        if (!holds) {
            violations.accept(setup.property(), observation);
        }
    }

    private void checkFate(Job job, boolean holds, String observation) {
        if (!holds) {
            violations.accept(FlowProperty.BOUNDED_FATE, history.describe(job) + " " + observation);
        }
    }
}
