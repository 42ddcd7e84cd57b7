// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.monitor;

import dev.fanout.Children;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks a running definition about every five seconds: follows changes to the view, finds gaps in what the triggers have
 * seen, schedules retries, and collects the problems for the status.
 */
public final class DefinitionMonitor {

    private final OpenDefinition context;
    private final Sql sql;
    private volatile List<Status.Problem> problems = List.of();

    public DefinitionMonitor(OpenDefinition context) {
        this.context = context;
        this.sql = context.sql();
    }

    /** Updates this node's plan and takes the lock with it, which shows whether nodes disagree about the definition. */
    public static void announce(OpenDefinition context) {
        context.access().enable();
        context.replan();
        AnalyzedDefinition plan = context.plan();
        context.call(tx -> {
            context.lock(tx, plan);
            return true;
        });
    }

    public List<Status.Problem> problems() {
        return problems;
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
        Optional<String> fault;
        try {
            fault = context.replan();
        } catch (StartRefusedException | IllegalStateException neverPlanned) {
            problems = List.of(invalid(Failures.message(neverPlanned)));
            return;
        }
        AnalyzedDefinition plan = context.plan();
        List<Status.Problem> warnings = new ArrayList<>(plan.warnings());
        fault.ifPresent(why -> warnings.add(invalid(why)));
        List<String> cursors = cursors();
        problems = context.call(tx -> {
            context.lock(tx, plan);
            Sql.script(tx, "set local lock_timeout = '1s'");
            storeSources(tx, plan.triggers());
            storeWarnings(tx, warnings);
            Sql.run(tx, sql.get("check-coverage"), context.name(), cursors);
            Sql.run(tx, sql.get("retry-failures"), context.name());
            RefreshQueue jobs = new RefreshQueue(context, tx);
            if (jobs.next().isPresent()) {
                jobs.wake();
            }
            return Sql.query(
                    tx,
                    sql.get("read-problems"),
                    row -> new Status.Problem(
                            row.getString(1),
                            context.name(),
                            Status.Severity.valueOf(row.getString(2)),
                            row.getString(3),
                            row.getString(4)),
                    context.name());
        });
    }

    private Status.Problem invalid(String why) {
        return new Status.Problem(
                "document_definition",
                context.name(),
                Status.Severity.ERROR,
                why,
                "Correct the definition or the database. Until then the documents can miss changes.");
    }

    /** Returns a text per child that changes when the child is attached again, or loses or discards events. */
    private List<String> cursors() {
        List<String> names = context.definition().resolvingChildren();
        List<Status.Child> partitions = context.fanout().status().allChildren();
        List<String> cursors = new ArrayList<>();
        for (Children.Child child : context.fanout().children().list()) {
            if (names.contains(child.name())) {
                long missed = partitions.stream()
                        .filter(partition -> partition.child().equals(child.name()))
                        .mapToLong(partition -> partition.lost() + partition.discarded())
                        .sum();
                cursors.add(child.name() + ":" + child.epoch() + ":" + missed);
            }
        }
        if (context.access().isDenied()) {
            // Causes a refresh once access returns, because an earlier release may have loaded through the policy.
            cursors.add("access denied");
        }
        return cursors;
    }

    private void storeSources(Connection tx, List<TriggerScript> all) throws SQLException {
        List<String> markers = new ArrayList<>();
        for (TriggerScript triggers : all) {
            markers.add(InstalledTrigger.marker(sql, tx, triggers));
        }
        Sql.run(
                tx,
                sql.get("store-sources"),
                context.name(),
                each(all, TriggerScript::schema),
                each(all, TriggerScript::table),
                each(all, TriggerScript::function),
                markers,
                each(all, TriggerScript::count));
        Sql.run(tx, sql.get("trigger/check-access"), context.name());
    }

    private void storeWarnings(Connection tx, List<Status.Problem> all) throws SQLException {
        Sql.run(
                tx,
                sql.get("store-warnings"),
                context.name(),
                each(all, Status.Problem::kind),
                each(all, Status.Problem::severity),
                each(all, Status.Problem::cause),
                each(all, Status.Problem::remedy));
    }

    private static <T> List<Object> each(List<T> all, Function<T, Object> value) {
        return all.stream().map(value).toList();
    }
}
