// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.refresh;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.DeletionGuard;
import dev.fanout.documents.internal.load.DocumentPublisher;
import dev.fanout.documents.internal.load.DocumentReader;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.monitor.DefinitionMonitor;
import dev.fanout.documents.internal.monitor.DocumentProjection;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.runtime.RefreshQueue.Job;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.documents.internal.sweep.Sweeper;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Runs backfills, refreshes and large changes. Each step advances one job in one transaction, and appends an event that
 * causes further steps. The engine thus supplies the thread, the lease and the retries, and jobs take turns.
 *
 * <p>The first step lists all ids with one query, whatever the shape of the view. Each further step publishes some pages. A
 * refresh that may be caused by a wrong query collects its deletions, and decides at the end whether they are too many.
 *
 * <p>A step commits up to eight pages together, until they reach 500 ms or {@code slabBytes}, or a change waits. With a Java
 * loader or a declared page size, it commits each page alone. It waits up to 2 seconds per page for a lagging child.
 */
public final class Refresher extends DocumentProjection {

    /** A delivery starts no further step after this time, so that it delays neither a shutdown nor a handover. */
    private static final Duration LONGEST_RUN = Duration.ofMillis(250);

    /** The pages of one step. With the default sizes, they fill one batch of a child. */
    private static final int MAX_PAGES = 8;

    private record Page(long no, boolean deleting, List<String> ids) {}

    private final Sql sql;
    private final RefreshThrottle throttle;
    private final LoadHistory history;
    private final Sweeper sweeper;
    private volatile String storedFingerprint = "";

    /** Counts down the steps that take one page after a rollback, so that the pages before a failing one commit. */
    private volatile int singlePages;

    private volatile boolean uncommitted;

    public Refresher(OpenDefinition context, DefinitionMonitor monitor) {
        super(context, monitor);
        this.history = new LoadHistory(context);
        this.sql = context.sql();
        this.throttle = new RefreshThrottle(context);
        this.sweeper = new Sweeper(context);
    }

    @Override
    public Duration step() {
        return sweeper.step();
    }

    @Override
    public boolean limitsItsCalls() {
        return true;
    }

    @Override
    public List<Outcome> apply(List<Event> batch) {
        try {
            if (throttle.awaitTurn()) {
                takeSteps();
            } else {
                // The engine would report Outcome.retry as a failure, so a new event continues the wait.
                context.call(tx -> {
                    new RefreshQueue(context, tx).wake();
                    return true;
                });
            }
            if (!context.engine().settings().relayLinger().isZero()) {
                // The next step waits for the event that this one has appended.
                context.engine().flushRelays(context.definition().refresherChild());
            }
            return Collections.nCopies(batch.size(), Outcome.applied());
        } catch (RuntimeException e) {
            throw context.outage(e);
        }
    }

    /** Continues without waiting for its own event, so that the relay publishes one step while the next is loaded. */
    private void takeSteps() {
        long end = System.nanoTime() + LONGEST_RUN.toNanos();
        int loaded;
        do {
            long start = System.nanoTime();
            AnalyzedDefinition plan = context.plan();
            loaded = context.call(tx -> stepJob(tx, plan));
            uncommitted = false;
            throttle.stepped(start, loaded);
        } while (loaded > 0 && System.nanoTime() - end < 0 && throttle.isTurn());
    }

    /** Keeps this node's plan current. */
    @Override
    public void check() {
        monitor.announce(context.definition().refresherChild());
        AnalyzedDefinition plan = context.plan();
        if (!storedFingerprint.equals(plan.fingerprint())) {
            storedFingerprint = context.call(tx -> {
                new RefreshConditions(context, plan, tx).storeQuery();
                return plan.fingerprint();
            });
        }
    }

    /** Returns the number of documents loaded. */
    private int stepJob(Connection tx, AnalyzedDefinition plan) throws Exception {
        RefreshQueue jobs = new RefreshQueue(context, tx);
        Optional<String> suspect = history.takeProbeRequest();
        if (suspect.isPresent()) {
            new DocumentReader(context, plan, history, tx).probe(suspect.get());
            jobs.wake();
            return 0;
        }
        Optional<Job> next = jobs.next();
        if (next.isEmpty()) {
            return 0;
        }
        int loaded = 0;
        if (next.get().state().equals("waiting")) {
            start(tx, plan, next.get());
        } else {
            loaded = advance(tx, plan, next.get());
        }
        jobs.wake();
        return loaded;
    }

    /** Runs without the definition's lock, so ordinary changes continue however long the query takes. */
    private void start(Connection tx, AnalyzedDefinition plan, Job job) throws SQLException {
        if (job.condition() != null) {
            new RefreshConditions(context, plan, tx).resolve(job.no());
            return;
        }
        Savepoint before = tx.setSavepoint();
        try {
            sql.execute(tx, "extend-listing-timeout", job.no());
            List<Object> arguments = new ArrayList<>();
            String ids = ids(tx, plan, job, arguments);
            Definition definition = context.definition();
            arguments.addAll(List.of(Math.min(definition.pageSize, definition.refreshRate), job.no(), job.no()));
            Sql.run(tx, sql.get("start-job").replace("${ids}", ids), arguments.toArray());
        } catch (SQLException e) {
            if ("55P03".equals(e.getSQLState())) {
                throw e;
            }
            tx.rollback(before);
            sql.execute(tx, "fail-job", Failures.describe(e), job.no());
        }
    }

    /** Returns the query of a job's ids, and adds its arguments. */
    private String ids(Connection tx, AnalyzedDefinition plan, Job job, List<Object> arguments) throws SQLException {
        if (job.hasKeys()) {
            sql.execute(tx, "merge-changes", job.no());
        }
        if (!job.hasKeys()) {
            sql.execute(tx, "merge-jobs", job.no());
        } else if (job.lookup() == null) {
            arguments.add(job.no());
            return sql.get("read-job-keys");
        } else {
            // Another version of the definition may have stored the job. Without its lookup, all documents are loaded.
            Dependency dependency = plan.dependencies().get(job.lookup());
            if (dependency != null && dependency.lookup() != null) {
                Dependency united = plan.unitedLookups(dependency);
                arguments.addAll(united.arguments(sql.column(tx, "read-job-keys", job.no())));
                return sql.get("list-changed-ids").replace("${ids}", Objects.requireNonNull(united.lookup()));
            }
        }
        arguments.add(context.name());
        return sql.get("list-all-ids").replace("${ids}", plan.source().ids("true"));
    }

    /**
     * Publishes pages until the step has used its time or bytes, or another transaction waits. Each page is loaded
     * separately, but they commit together, because a child such as a search index pays for every batch.
     */
    private int advance(Connection tx, AnalyzedDefinition plan, Job job) throws Exception {
        Definition definition = context.definition();
        singlePages = uncommitted ? MAX_PAGES : Math.max(0, singlePages - 1);
        uncommitted = true;
        boolean single = singlePages > 0 || definition.loader != null || throttle.isOverdue();
        // A limited rate stays smooth: a step takes at most a fifth of a second's documents.
        int most = single ? 1 : Math.min(MAX_PAGES, definition.refreshRate / 5 / definition.pageSize);
        long byteLimit =
                history.publishedBytes().get() + context.engine().settings().slabBytes();
        long end = System.nanoTime() + definition.stepTime.toNanos();
        context.lock(tx, plan);
        int loaded = 0;
        for (int taken = 1; ; taken++) {
            List<Page> pages = sql.rows(
                    tx,
                    "take-page",
                    row -> new Page(row.getLong(1), row.getBoolean(2), Sql.strings(row, "ids")),
                    job.no(),
                    job.confirmed());
            if (pages.isEmpty()) {
                if (taken == 1) {
                    finishOrHold(tx, plan, job);
                }
                return loaded;
            }
            int done = advance(tx, plan, job, pages.getFirst());
            loaded += done;
            if (taken >= most
                    || done < pages.getFirst().ids().size()
                    || System.nanoTime() - end >= 0
                    || history.publishedBytes().get() >= byteLimit
                    || sql.isTrue(tx, "is-blocking")) {
                return loaded;
            }
        }
    }

    private int advance(Connection tx, AnalyzedDefinition plan, Job job, Page page) throws Exception {
        List<String> unfinished = publish(tx, plan, job, page);
        int done = page.ids().size() - unfinished.size();
        sql.execute(tx, "advance-job", page.deleting() ? 0 : done, job.no());
        if (!unfinished.isEmpty()) {
            sql.call(tx, "return-page")
                    .set("job", job.no())
                    .set("deleting", page.deleting())
                    .set("page", page.no())
                    .set("ids", unfinished)
                    .set("none_finished", done == 0)
                    .run();
        }
        return done;
    }

    /** Returns the unfinished ids. */
    private List<String> publish(Connection tx, AnalyzedDefinition plan, Job job, Page page) throws Exception {
        DeletionGuard guard = new DeletionGuard(context, plan, tx, history);
        if (job.confirmed() && !page.deleting()) {
            return guard.publish(page.ids(), job.force());
        }
        DocumentPublisher publisher = new DocumentPublisher(context, plan, tx, history, job.force(), page.deleting());
        publisher.publish(page.ids());
        // Partial refreshes could otherwise delete the held documents in portions below the limit.
        List<String> deferred = job.isComplete() ? publisher.deferred() : guard.admit(publisher.deferred());
        if (!deferred.isEmpty()) {
            sql.execute(tx, "defer-deletions", job.no(), page.no(), deferred);
        }
        return publisher.unfinished();
    }

    private void finishOrHold(Connection tx, AnalyzedDefinition plan, Job job) throws SQLException {
        if (job.confirmed()) {
            sql.execute(tx, "finish-job", job.no());
            return;
        }
        record Counts(long deletions, long documents, boolean repeatsHold) {}
        Counts counts = sql.row(
                tx,
                "count-deletions",
                row -> new Counts(row.getLong(1), row.getLong(2), row.getBoolean(3)),
                job.no(),
                context.name());
        boolean held = job.state().equals("held");
        boolean allowed = !held
                && !counts.repeatsHold()
                && DeletionGuard.isWithinLimit(context.definition(), counts.deletions(), counts.documents());
        if (!held
                && !allowed
                && !sql.column(tx, "await-earlier-changes", job.no()).isEmpty()) {
            return;
        }
        if (!held && job.isComplete()) {
            sql.execute(tx, "close-count", context.name(), job.no());
            // A version of the definition that has been withdrawn may have stored its own query.
            new RefreshConditions(context, plan, tx).storeQuery();
        }
        if (counts.deletions() == 0) {
            sql.execute(tx, "finish-job", job.no());
        } else {
            sql.execute(tx, "decide-deletions", counts.deletions(), allowed, job.no());
        }
    }
}
