// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.StartRefusedException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.Layout;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.jdbc.CopyGuard;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.ProblemParameters;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.topology.LayoutRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up a schema again whose tables were all emptied, as by a test's cleaner, and refuses one that has kept some data.
 *
 * <p>The table {@code incarnation} is never empty otherwise. No relay publishes without its row, so the recovery inserts it
 * in the transaction that attaches the children, and they miss no event that was appended meanwhile. The same transaction
 * restores the migration history and reports the loss. {@code CopyGuard} has ruled out a restore or a copy before.
 */
public final class EmptiedSchema implements EmptiedSchemas {

    private static final Logger LOG = LoggerFactory.getLogger(EmptiedSchema.class);
    private static final Duration UNTIL_RESOLVED = Duration.ofDays(36_500);

    private final StoreContext context;
    private final SchemaChecks checks;
    private volatile String database = "";
    private volatile String installation = "";

    /** The emptied tables, the time of the last recovery (empty if there was none), and the current incarnation. */
    record State(List<String> emptied, String recoveredAt, int incarnation, boolean lostEvents) {

        static final State INTACT = new State(List.of(), "", 0, false);

        boolean needsRecovery() {
            return emptied.contains("incarnation");
        }

        boolean lacksHistory() {
            return emptied.contains(Migrations.HISTORY);
        }
    }

    public EmptiedSchema(StoreContext context) {
        this.context = context;
        this.checks = new SchemaChecks(context);
    }

    @Override
    public String name() {
        return context.schema().value();
    }

    @Override
    public String identity() {
        if (database.isEmpty()) {
            database = identify("schema/identify-database");
        }
        return "schema " + name() + " of " + database;
    }

    @Override
    public String installation() {
        if (installation.isEmpty()) {
            installation = identify("schema/identify-installation");
        }
        return installation;
    }

    @Override
    public String incarnationStart() {
        return identify("schema/read-incarnation-start");
    }

    private String identify(String statement) {
        return context.call("identifying the database", statement, call -> call.query(row -> row.getString(1)))
                .getFirst();
    }

    @Override
    public int highestIncarnation() {
        return context.highestIncarnation().get();
    }

    @Override
    public boolean isEmptiedSinceOpen() {
        context.connectionRunner().requireNoCopy(false);
        State state = read();
        // New appends and pruning remove the evidence of this loss.
        if (state.lostEvents() && !state.needsRecovery() && !Boolean.getBoolean(CopyGuard.TEST_PROPERTY)) {
            context.connectionRunner()
                    .autocommit("recording a loss", connection -> recordLoss(connection, "events or entities"));
        }
        return state.needsRecovery() || state.lacksHistory() || context.isOtherRecovery(state.recoveredAt());
    }

    /**
     * Checks the tables before the migration. Writes only if the emptied schema needs an upgrade, which needs its history.
     *
     * @throws StartRefusedException if only some tables were emptied, or the schema's version is unknown
     */
    State prepare() {
        State found = read();
        if (found.emptied().isEmpty()) {
            return found;
        }
        return context.connectionRunner().transaction("checking the emptied schema", connection -> {
            State state = lockAndCheck(connection);
            if (state.lacksHistory() && version(connection, state) < KnownMigrations.latest()) {
                restoreHistory(connection, state);
                return read(connection);
            }
            return state;
        });
    }

    private State lockAndCheck(Connection connection) throws SQLException {
        lock(connection);
        State state = read(connection);
        try {
            List<String> kept =
                    state.emptied().isEmpty() ? List.of() : checks.column(connection, "schema/find-leftovers");
            if (!kept.isEmpty()) {
                throw refusal(state, "these tables still hold data: " + String.join(", ", kept));
            }
            return state;
        } catch (SQLException e) {
            throw refuseIfForbidden(state, e);
        }
    }

    private int version(Connection connection, State state) throws SQLException {
        String recorded =
                checks.column(connection, "schema/read-version-comment").getFirst();
        if (recorded == null || Integer.parseInt(recorded) > KnownMigrations.latest()) {
            throw StartRefusedException.of(
                    "schema " + context.schema().value() + " has lost the rows of "
                            + String.join(", ", state.emptied())
                            + ", and another release has installed it, so its version is"
                            + " unknown:",
                    "restore the database from a backup. In a test, drop the schema once");
        }
        return Integer.parseInt(recorded);
    }

    private void restoreHistory(Connection connection, State state) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(new DdlScript(context.schema()).historyRows(version(connection, state)));
        } catch (SQLException e) {
            throw refuseIfForbidden(state, e);
        }
    }

    private SQLException refuseIfForbidden(State state, SQLException failure) {
        if (SqlFailures.forbidden(failure)) {
            throw refusal(state, "this role may not recover it (" + SqlFailures.reason(failure) + ")");
        }
        return failure;
    }

    private StartRefusedException refusal(State state, String why) {
        return StartRefusedException.of(
                "schema " + context.schema().value() + " has lost the rows of "
                        + String.join(", ", state.emptied()) + ", but " + why
                        + ".",
                "Restore the database from a backup. In a test, empty all tables of the schema together, and"
                        + " connect as their owner");
    }

    /** Registers the declaration in the connection's transaction, and begins an incarnation unless another process has. */
    Layout recover(Connection connection, Declaration declaration) throws SQLException {
        State state = lockAndCheck(connection);
        if (state.lacksHistory()) {
            restoreHistory(connection, state);
        }
        boolean outsideTest = !Boolean.getBoolean(CopyGuard.TEST_PROPERTY);
        boolean first;
        try (NamedStatement begin = context.prepare(connection, "schema/begin-after-emptying")) {
            begin.add(context.highestIncarnation().get()).add(outsideTest);
            first = begin.executeUpdate() > 0;
        }
        if (first && outsideTest) {
            recordLoss(connection, "all its rows, including events, timers and undelivered work");
        }
        for (Layout.Stream stream : first ? context.lastStreams() : List.<Layout.Stream>of()) {
            restore(connection, stream);
        }
        Layout layout = new LayoutRegistry(context.statements()).register(connection, declaration);
        context.run(connection, "schema/mark-self-gated");
        return layout;
    }

    private boolean recordLoss(Connection connection, String what) throws SQLException {
        Problem loss = ProblemKind.DATA_LOST.problem(
                name(),
                "schema " + name() + " has lost " + what,
                "Restore the database from a backup. Only if the loss is acceptable, rebuild the handlers and run `fanout resolve data_lost "
                        + RemedyText.argument(name()) + "`.");
        try (NamedStatement call = context.prepare(connection, "cluster/report-problem")) {
            ProblemParameters.bind(call, loss).set("valid_millis", UNTIL_RESOLVED.toMillis());
            return call.executeUpdate() > 0;
        }
    }

    private void restore(Connection connection, Layout.Stream stream) throws SQLException {
        try (NamedStatement call = context.statements().prepare(connection, "schema/restore-stream")) {
            call.set("no", stream.no())
                    .set("name", stream.name())
                    .set("partitions", stream.partitions())
                    .set("partitioner", stream.partitioner().stored())
                    .set("entity_types", stream.entityTypes().stream().sorted().toArray(String[]::new))
                    .set("lane", stream.lane())
                    .set("retention_micros", EventRowMapper.micros(stream.retention()))
                    .set(
                            "sealed_set_sizes",
                            stream.setSizes().stream()
                                    .limit(stream.currentSet().index())
                                    .mapToInt(size -> size)
                                    .toArray());
            call.execute();
        }
    }

    /** Records what the store was opened on. After a recovery, incarnations from before it no longer count. */
    void opened(State found, Layout layout) {
        State state = found.needsRecovery() ? read() : found;
        if (found.needsRecovery()) {
            LOG.warn(
                    "schema={} was emptied, so fanout has registered its streams and children again; earlier events are lost,"
                            + " and self-gated children are marked to be rebuilt. Outside a test, restore a backup."
                            + " A test without fanout's testkit needs -Ddev.fanout.test=true",
                    context.schema().value());
        }
        if (context.isOtherRecovery(state.recoveredAt())) {
            context.highestIncarnation().set(state.incarnation());
            context.setRecoveredAt(state.recoveredAt());
        }
        context.rememberStreams(layout);
    }

    /** Leaves a schema that is not installed, and a role that lacks privileges, to the other checks of the start. */
    private State read() {
        try {
            return context.connectionRunner().autocommit("checking for emptied tables", this::read);
        } catch (SqlFailedException e) {
            if (e.getCause() instanceof SQLException sql && (SqlFailures.missing(sql) || SqlFailures.forbidden(sql))) {
                return State.INTACT;
            }
            throw e;
        }
    }

    private State read(Connection connection) throws SQLException {
        return context.prepare(connection, "schema/find-emptied")
                .query(row -> new State(
                        List.of((String[]) row.getArray(1).getArray()),
                        row.getString(2),
                        row.getInt(3),
                        row.getBoolean(4)))
                .getFirst();
    }

    private void lock(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(context.statements().chain("jdbc/begin-open", "schema/lock-schema"));
        }
    }
}
