// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.FencedException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the tasks of an audit for one pass and the time after it. The tasks fail and back off independently.
 *
 * <p>Recent changes get up to 40 % of the budget, the recheck of findings up to 10 %, and the pass gets the rest. While
 * most rechecked entries are right, as after a rebuild, the recheck gets 50 %.
 */
final class AuditRun {

    private static final long MAX_BACKOFF = Duration.ofSeconds(10).toNanos();

    /** Fewer failures are no problem yet: a rebuild may have dropped the generation that was being read. */
    private static final int FAILURES_TO_REPORT = 3;

    /** One kind of work, with its due time and its consecutive failures. */
    static final class Task {
        private long dueAt;
        private int failures;
        private @Nullable String error;

        /** Runs the work if it is due. The work returns the nanoseconds from its start to its next run. */
        void run(AuditContext context, Callable<Long> work) {
            long start = context.now();
            if (start < dueAt) {
                return;
            }
            try {
                dueAt = start + work.call();
                failures = 0;
                error = null;
            } catch (FencedException fenced) {
                throw fenced;
            } catch (Throwable failure) {
                if (!context.mayCall().getAsBoolean()) {
                    return;
                }
                failures++;
                error = failures < FAILURES_TO_REPORT ? null : Causes.storable(FailureText.summary(failure));
                dueAt = context.now() + Math.min(MAX_BACKOFF, context.audit().tick() << Math.min(failures - 1, 10));
            }
        }

        @Nullable
        String error() {
            return error;
        }
    }

    private final AuditContext context;
    private final AuditDefinition audit;
    private final Comparison comparison;
    private final AuditState state;
    private final Suspects suspects;
    private final RecentChanges recentChanges;
    private final Repairer repairer;
    private final Task recent = new Task();
    private final Task findings = new Task();
    private final Task judging = new Task();
    private final Task paging = new Task();

    private PassRunner pass;
    private @Nullable String lastFinding;

    /** The rows that other tasks have read and the pass has not yet waited for. */
    private long debt;

    AuditRun(AuditContext context, AuditState state, AuditedStore store, @Nullable Target target) {
        this.context = context;
        this.audit = context.audit();
        this.state = state;
        this.comparison = new Comparison(context, store, target);
        this.repairer = new Repairer(context, comparison, state, target);
        this.suspects = new Suspects(context, comparison, state, repairer, target);
        this.recentChanges = new RecentChanges(context, comparison, suspects, target);
        this.pass = new PassRunner(context, comparison, state, suspects, repairer);
    }

    /** Starts reading the pass that {@link AuditState#startPass} has begun. */
    void restartPass() {
        suspects.leavePass();
        pass = new PassRunner(context, comparison, state, suspects, repairer);
    }

    /** Runs the tasks that are due, and returns when the next one is. */
    long step() {
        recent.run(context, this::checkRecent);
        findings.run(context, this::recheckFindings);
        judging.run(context, () -> suspects.step() ? 0 : audit.tick() / 4);
        pass.advanceCheckpoint();
        if (pass.isReady()) {
            paging.run(context, this::readPage);
            pass.advanceCheckpoint();
        }
        long next = Math.min(recent.dueAt, findings.dueAt);
        next = suspects.size() > 0 ? Math.min(next, judging.dueAt) : next;
        return pass.isReady() ? Math.min(next, paging.dueAt) : next;
    }

    /** Returns why a task keeps failing, or null. */
    @Nullable
    String error() {
        return Stream.of(paging, judging, recent, findings)
                .map(Task::error)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private long checkRecent() throws Exception {
        int limit = Math.min(comparison.batchSize(), audit.rowsIn(audit.tick() * 2 / 5));
        int rows = suspects.size() < Suspects.CAPACITY ? recentChanges.check(limit) : 0;
        debt += rows;
        return Math.max(audit.tick(), audit.cost(rows) * 5 / 2);
    }

    private long recheckFindings() throws Exception {
        int limit = Math.min(comparison.batchSize(), audit.rowsIn(audit.tick() / 10));
        if (state.storedFindings() == 0) {
            lastFinding = null;
            return audit.tick();
        }
        Comparison.Page page = comparison.findingsPage(lastFinding, limit);
        List<Observation> right =
                page.doubtful().stream().filter(Observation::isRight).toList();
        right.forEach(one -> state.clear(one.key()));
        lastFinding = page.next();
        debt += page.rows();
        long cost = audit.cost(page.rows());
        return right.size() * 2 > page.rows() ? cost * 2 : Math.max(audit.tick(), cost * 10);
    }

    private long readPage() throws Exception {
        int rows = pass.step();
        long paid = Math.min(debt, rows);
        debt = Math.min(debt - paid, 2L * audit.rowsIn(audit.tick()));
        return audit.cost(rows + paid);
    }
}
