// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.monitor;

import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Watch;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.children.ChildMonitor;
import dev.fanout.documents.internal.load.ScanCheck;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.runtime.TriggerWidening;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.jdbc.internal.Quoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks a running definition about every five seconds: follows changes to the view, finds gaps in what the triggers have
 * seen, schedules retries, and collects the problems for the status.
 */
public final class DefinitionMonitor {

    /** A little more than the time between two checks. */
    private static final Duration RECENT = Duration.ofSeconds(7);

    private final OpenDefinition context;
    private final Sql sql;
    private final ChildMonitor children;
    private volatile List<Status.Problem> problems = List.of();
    private volatile long checkedAt = System.nanoTime() - RECENT.toNanos();

    /** The problems that the engine has read last. It clears those itself, and would not report one again that is deleted. */
    private volatile List<Status.Problem> reported = List.of();

    /** The probe of the last check, if that check changed nothing. */
    private volatile @Nullable Probe checked;

    private volatile @Nullable Probe announced;

    /** The result of a {@link ScanCheck}, and what it depends on. */
    private record Scans(String stamp, String sizes, Optional<Status.Problem> warning) {}

    private volatile Scans scans = new Scans("", "", Optional.empty());

    public DefinitionMonitor(OpenDefinition context) {
        this.context = context;
        this.sql = context.sql();
        this.children = new ChildMonitor(context);
    }

    /**
     * Updates this node's plan and takes the lock with it, which shows whether nodes disagree about the definition. Only a
     * node that runs this child without the resolver needs this.
     */
    public void announce(String child) {
        context.access().enable();
        if (System.nanoTime() - checkedAt < RECENT.toNanos()) {
            return;
        }
        Probe before = probe();
        if (before.equals(announced)) {
            return;
        }
        announced = null;
        if (context.replan().isPresent()) {
            return;
        }
        AnalyzedDefinition plan = context.plan();
        Probe after = context.call(tx -> {
            register(tx, plan, child);
            return Probe.read(context, plan, tx);
        });
        announced = after.equals(before) ? after : null;
    }

    public List<Status.Problem> problems() {
        List<Status.Problem> current = problems;
        reported = current;
        return current;
    }

    /** Checks now, so that a waiting caller finds the backfill or a repair among the refreshes. */
    public void checkForBarrier() {
        try {
            // Throws if this node cannot run the definition. The barrier must not pass then.
            context.plan();
            check();
        } catch (RuntimeException e) {
            throw context.outage(e);
        }
    }

    public void check() {
        context.access().enable();
        try {
            context.plan();
        } catch (StartRefusedException | IllegalStateException neverPlanned) {
            problems = List.of(invalid(Failures.message(neverPlanned)));
            return;
        }
        checkedAt = System.nanoTime();
        Probe before = probe();
        if (before.equals(checked) && !before.due() && context.access().hasPassed()) {
            return;
        }
        checked = null;
        boolean backfillsStarted = children.check();
        Optional<Probe> after;
        boolean widened;
        boolean scansChecked;
        do {
            Optional<String> fault = context.replan();
            AnalyzedDefinition plan = context.plan();
            if (fault.isPresent()) {
                problems = context.call(tx -> reportFault(tx, plan, fault.get()));
                return;
            }
            widened = new TriggerWidening(context, plan).run();
            scansChecked = checkScans(plan, before.sizes());
            after = context.call(tx -> reconcile(tx, plan));
        } while (after.isEmpty());
        checked = backfillsStarted && widened && scansChecked && after.get().equals(before) ? before : null;
    }

    /** Runs without the definition's lock, and only after a large table has changed. Returns false if it must be repeated. */
    private boolean checkScans(AnalyzedDefinition plan, String sizes) {
        String stamp = plan.snapshot().stamp();
        Scans last = scans;
        if (!last.stamp().equals(stamp) || !last.sizes().equals(sizes)) {
            Optional<Status.Problem> warning = Optional.empty();
            try {
                if (!sizes.isEmpty()) {
                    warning = context.callOnce(
                            tx -> new ScanCheck(context.definition(), plan, ScanCheck.LARGE, sql, tx).run());
                }
            } catch (RuntimeException e) {
                // Advice must not fail the check. A lasting fault also fails the loads, which report it.
                if (Failures.isTransient(e)) {
                    return false;
                }
            }
            scans = new Scans(stamp, sizes, warning);
        }
        return true;
    }

    private Probe probe() {
        AnalyzedDefinition plan = context.plan();
        return context.poll(tx -> {
            sql.execute(tx, "reuse-plans");
            return Probe.read(context, plan, tx);
        });
    }

    /** Requests no refresh, because the migration is unfinished or will be undone. */
    private List<Status.Problem> reportFault(Connection tx, AnalyzedDefinition outdated, String fault)
            throws SQLException {
        List<Status.Problem> warnings = new ArrayList<>(outdated.warnings());
        warnings.add(invalid(fault));
        if (context.access().isDenied()) {
            sql.execute(tx, "break-coverage", context.name());
        }
        storeWarnings(tx, warnings);
        schedule(tx);
        return readProblems(tx);
    }

    /** Changes nothing and returns empty if a migration has committed since the analysis, so that it causes only one refresh. */
    private Optional<Probe> reconcile(Connection tx, AnalyzedDefinition plan) throws SQLException {
        Savepoint start = tx.setSavepoint();
        register(tx, plan, context.definition().resolverChild());
        context.storePartialChildren(tx);
        storeSources(tx, plan.triggers());
        storeWatches(tx, plan);
        List<Status.Problem> warnings = new ArrayList<>(plan.warnings());
        warnings.addAll(readProblems(sql.call(tx, "trigger/find-leftovers").set("declaration", context.declaration())));
        storeWarnings(tx, warnings);
        boolean migrated = sql.isTrue(
                tx,
                "compare-catalog-state",
                context.name(),
                plan.fingerprint(),
                context.declaration(),
                plan.snapshot().state());
        sql.call(tx, "check-coverage")
                .set("migrated", migrated)
                .set("definition", context.name())
                .set("children", context.definition().resolvingChildren())
                .run();
        schedule(tx);
        List<Status.Problem> found = readProblems(tx);
        clearInheritedProblems(tx, found);
        Probe after = Probe.read(context, plan, tx);
        if (!after.stamp().equals(plan.snapshot().stamp())) {
            tx.rollback(start);
            return Optional.empty();
        }
        problems = found;
        return Optional.of(after);
    }

    private void register(Connection tx, AnalyzedDefinition plan, String child) throws SQLException {
        context.lock(tx, plan);
        sql.execute(tx, "register-node", child, context.declaration(), context.name());
    }

    private void schedule(Connection tx) throws SQLException {
        sql.execute(tx, "retry-failures", context.name());
        RefreshQueue jobs = new RefreshQueue(context, tx);
        if (jobs.next().isPresent()) {
            jobs.wake();
        }
    }

    private List<Status.Problem> readProblems(Connection tx) throws SQLException {
        return readProblems(sql.call(tx, "read-problems"));
    }

    private List<Status.Problem> readProblems(Parameters call) throws SQLException {
        return call.set("definition", context.name())
                .query(row -> new Status.Problem(
                        row.getString(1),
                        context.name(),
                        Status.Severity.valueOf(row.getString(2)),
                        row.getString(3),
                        row.getString(4)));
    }

    private void clearInheritedProblems(Connection tx, List<Status.Problem> found) throws SQLException {
        List<Status.Problem> kept = new ArrayList<>(found);
        kept.addAll(reported);
        sql.execute(tx, "clear-inherited-problems", context.name(), each(kept, Status.Problem::kind));
    }

    private Status.Problem invalid(String why) {
        return ProblemKind.DOCUMENT_DEFINITION.problem(context.name(), why, "Correct the definition or the database.");
    }

    private void storeSources(Connection tx, List<TriggerScript> all) throws SQLException {
        List<String> markers = new ArrayList<>();
        for (TriggerScript triggers : all) {
            markers.add(InstalledTrigger.marker(sql, tx, triggers));
        }
        sql.call(tx, "store-sources")
                .set("definition", context.name())
                .set("schemas", each(all, TriggerScript::schema))
                .set("tables", each(all, TriggerScript::table))
                .set("functions", each(all, TriggerScript::function))
                .set("markers", markers)
                .set("trigger_counts", each(all, TriggerScript::count))
                .run();
        sql.execute(tx, "trigger/check-access", context.name());
    }

    private void storeWatches(Connection tx, AnalyzedDefinition plan) throws SQLException {
        List<Watch> all = plan.watches();
        sql.call(tx, "store-watches")
                .set("definition", context.name())
                .set("fingerprint", plan.fingerprint())
                .set("schemas", each(all, watch -> watch.table().schema()))
                .set("tables", each(all, watch -> watch.table().name()))
                .set("keys", each(all, watch -> Quoting.array(watch.keyNames())))
                .set("columns", each(all, watch -> Quoting.array(plan.columns(watch))))
                .set("lookups", each(all, watch -> Objects.toString(watch.lookup(), "")))
                .set("derived", each(all, Watch::derived))
                .set("missing_indexes", each(all, watch -> Quoting.array(watch.indexes())))
                .run();
    }

    private void storeWarnings(Connection tx, List<Status.Problem> found) throws SQLException {
        List<Status.Problem> all = new ArrayList<>(found);
        if (context.definition().sweepBudget > 0) {
            all.addAll(readProblems(sql.call(tx, "sweep/read-warnings")));
        }
        all.addAll(children.warnings());
        scans.warning().ifPresent(all::add);
        sql.call(tx, "store-warnings")
                .set("definition", context.name())
                .set("kinds", each(all, Status.Problem::kind))
                .set("severities", each(all, Status.Problem::severity))
                .set("causes", each(all, Status.Problem::cause))
                .set("remedies", each(all, Status.Problem::remedy))
                .run();
    }

    private static <T> List<Object> each(List<T> all, Function<T, Object> value) {
        return all.stream().map(value).toList();
    }
}
