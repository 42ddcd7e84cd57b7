// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.internal.problem.TimerProblems;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.TableSize;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.audit.AuditRows;
import dev.fanout.postgres.internal.jdbc.CounterColumns;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.ProblemParameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Reads lag and status from the public monitoring views, and stores the latest failures and reported problems. */
public final class PostgresLagStore implements Lag {

    private final StoreContext storeContext;
    private final PipelinedTransactions transactions;

    public PostgresLagStore(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext);
    }

    @Override
    public Reading read() {
        List<String> names = List.of(
                "cluster/read-problems",
                "rebuild/read-rebuild-problems",
                "audit/read-audit-status",
                "cluster/read-timer-problems",
                "cluster/read-lag");
        return storeContext.callByIndex("reading the lag", names, call -> {
            call.add(TimerProblems.OVERDUE_AFTER.toMillis()).add(TimerProblems.MAX_LISTED);
            MultiResults results = call.results();
            Map<Status.Problem, RemedyTemplate> templates = new HashMap<>();
            List<Status.Problem> problems = new ArrayList<>(results.all(row -> problem(row, templates)));
            problems.addAll(results.skip(1).all(PostgresLagStore::rebuildProblem));
            results.skip(1).all(AuditRows::problems).forEach(problems::addAll);
            problems.addAll(results.skip(1).all(PostgresLagStore::timerProblem));
            ResultSet row = results.skip(1).rows();
            List<Lane> lanes = new ArrayList<>();
            List<Place> places = new ArrayList<>();
            List<Hosts> hosts = new ArrayList<>();
            Optional<Instant> historyFrom = Optional.empty();
            while (row.next()) {
                if (row.getString("child") == null) {
                    lanes.add(lane(row));
                    historyFrom = Optional.ofNullable(row.getObject("history_from", Long.class))
                            .map(EventRowMapper::instant);
                } else {
                    places.add(place(row));
                    if (row.getInt("no") == 0 && !row.getBoolean("paused")) {
                        hosts.add(hosts(row));
                    }
                }
            }
            return new Reading(lanes, places, historyFrom, hosts, problems, templates);
        });
    }

    private static Status.Problem problem(ResultSet row, Map<Status.Problem, RemedyTemplate> templates)
            throws SQLException {
        Status.Problem problem = new Status.Problem(
                row.getString("kind"),
                row.getString("subject"),
                row.getBoolean("advice") ? Status.Severity.ADVICE : Status.Severity.valueOf(row.getString("severity")),
                row.getString("cause"),
                row.getString("remedy"));
        if (row.getString("template") != null) {
            templates.put(problem, new RemedyTemplate(row.getString("child"), row.getString("template")));
        }
        return problem;
    }

    private static Status.Problem rebuildProblem(ResultSet row) throws SQLException {
        String cause = row.getString("cause");
        String blocker = row.getString("blocked_by");
        return cause == null
                ? RebuildProblems.storeEmptied(row.getString("child"))
                : RebuildProblems.switchBlocked(
                        row.getString("child"),
                        cause,
                        blocker == null ? null : RebuildProblems.Blocker.valueOf(blocker));
    }

    private static Status.Problem timerProblem(ResultSet row) throws SQLException {
        EntityRef entity =
                new EntityRef(row.getString("tenant"), row.getString("entity_type"), row.getString("entity_id"));
        String cause = row.getString("cause");
        return cause == null
                ? TimerProblems.overdue(row.getString("key"), entity, Duration.ofMillis(row.getLong("late")))
                : TimerProblems.refused(row.getString("key"), entity, row.getInt("attempts"), cause);
    }

    private static Lane lane(ResultSet row) throws SQLException {
        return new Lane(
                row.getInt("no"),
                row.getLong("due"),
                orZero(row, "age"),
                row.getLong("step"),
                duration(row, "silence"),
                orZero(row, "asleep"),
                orZero(row, "took"));
    }

    private static Place place(ResultSet row) throws SQLException {
        return new Place(
                row.getString("child"),
                row.getString("stream"),
                row.getInt("no"),
                row.getLong("head"),
                new Cursor(row.getLong("step"), row.getLong("position"), CounterColumns.read(row)),
                row.getBoolean("needs_rebuild"),
                row.getLong("due"),
                orZero(row, "age"),
                orZero(row, "took"),
                failure(row),
                drill(row),
                new OfHistory(row.getLong("unfilled"), row.getLong("examined"), row.getLong("parked_of_history")));
    }

    private static Hosts hosts(ResultSet row) throws SQLException {
        return new Hosts(
                row.getString("child"), row.getInt("nodes"), row.getLong("heartbeats"), orZero(row, "lease_length"));
    }

    private static Optional<Status.Failure> failure(ResultSet row) throws SQLException {
        String cause = row.getString("cause");
        return cause == null
                ? Optional.empty()
                : Optional.of(new Status.Failure(
                        Instant.EPOCH.plus(row.getLong("failed_at"), ChronoUnit.MICROS),
                        cause,
                        row.getBoolean("failing")));
    }

    private static Optional<Status.Drill> drill(ResultSet row) throws SQLException {
        Optional<String> difference = Optional.ofNullable(row.getString("difference"));
        return Optional.ofNullable(row.getObject("drilled_at", Long.class))
                .map(at -> new Status.Drill(EventRowMapper.instant(at), difference));
    }

    private static Duration orZero(ResultSet row, String column) throws SQLException {
        return duration(row, column).orElse(Duration.ZERO);
    }

    private static Optional<Duration> duration(ResultSet row, String column) throws SQLException {
        long micros = row.getLong(column);
        return row.wasNull() ? Optional.empty() : Optional.of(Duration.of(micros, ChronoUnit.MICROS));
    }

    @Override
    public void report(Status.Problem problem, Duration validFor) {
        transactions.call(
                "reporting a problem",
                List.of("cluster/report-problem", "cluster/remove-expired-problems"),
                call -> report(call, problem, validFor));
    }

    /** Runs a call that includes report-problem.sql. */
    static boolean report(NamedStatement call, Status.Problem problem, Duration validFor) throws SQLException {
        ProblemParameters.bind(call, problem).set("valid_millis", validFor.toMillis());
        return call.execute();
    }

    @Override
    public void resolve(String kind, String subject) {
        transactions.call("resolving a problem", List.of("cluster/resolve-problem"), call -> {
            call.addCause(kind).addCause(subject);
            return call.execute();
        });
    }

    @Override
    public List<TableSize> tableSizes() {
        return storeContext.connectionRunner().autocommit("reading the table sizes", connection -> {
            try (NamedStatement call =
                    storeContext.prepare(connection, "cluster/limit-lock-wait", "cluster/read-table-sizes")) {
                return call.results().skip(1).all(PostgresLagStore::tableSize);
            }
        });
    }

    /** Maps a row of read-table-sizes.sql. */
    public static TableSize tableSize(ResultSet row) throws SQLException {
        return new TableSize(
                row.getString(1),
                row.getLong(2),
                row.getObject(3) == null ? OptionalLong.empty() : OptionalLong.of(row.getLong(3)));
    }

    @Override
    public void sampleTableSizes() {
        storeContext.connectionRunner().autocommit("sampling the table sizes", connection -> {
            // Runs between a node's lease passes, which must not wait for a synchronous standby.
            try (NamedStatement call = storeContext.prepare(
                    connection, "cluster/limit-lock-wait", "queue/commit-locally", "cluster/sample-table-sizes")) {
                return call.execute();
            }
        });
    }

    @Override
    public void accept(String kind, String subject) {
        ProblemKind.of(kind).ifPresent(known -> accept(known, subject));
    }

    private void accept(ProblemKind kind, String subject) {
        switch (kind) {
            case LOST_RECORDS, NEEDS_REBUILD, STORE_EMPTIED -> run("cluster/accept-loss", kind.id(), subject);
            case LATE_START -> run("cluster/accept-late-start", kind.id(), subject);
            case DOCUMENT_CHILD -> run("cluster/accept-late-children", kind.id(), subject);
            case QUEUE_LOST_RECORDS -> run("queue/accept-lost-records", subject);
            case EVENTS_NOT_ROUTED -> {
                if (holds("cluster/may-accept", call -> call)) {
                    run("cluster/accept-unrouted", kind.id(), subject);
                }
            }
            default -> {}
        }
    }

    @Override
    public boolean acceptsUnrouted(int stream, String entityType) {
        return holds(
                "cluster/accepts-unrouted", call -> call.set("stream", stream).set("type", entityType));
    }

    @Override
    public List<String> reportUnrouted(Problem problem, Set<String> entityTypes) {
        return transactions.call("reporting a problem", List.of("cluster/report-unrouted"), call -> {
            call.set("kind", problem.kind())
                    .setCause("subject", problem.subject())
                    .set("severity", problem.severity().name())
                    .setCause("cause", Causes.storable(problem.cause()))
                    .setCause("remedy", Causes.storable(problem.remedy()))
                    .set("types", entityTypes.toArray(String[]::new));
            return call.query(row -> List.of((String[]) row.getArray(1).getArray()))
                    .getFirst();
        });
    }

    private boolean holds(String query, StoreContext.Call<?> binder) {
        return storeContext.call("reading accepted losses", query, call -> {
            binder.on(call);
            return call.query(row -> row.getBoolean(1)).contains(true);
        });
    }

    private void run(String name, String... arguments) {
        transactions.call("accepting a loss", List.of(name), call -> {
            for (String argument : arguments) {
                call.addCause(argument);
            }
            return call.execute();
        });
    }
}
