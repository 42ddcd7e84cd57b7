// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.Status.Problem;
import dev.fanout.postgres.Doctor.Check;
import dev.fanout.postgres.Doctor.Finding;
import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** Runs every check once. A check that fails becomes a finding, and the others still run. */
public final class Examination {

    /** A standby has no notifications, and shows neither the primary's sessions and statistics nor current heartbeats. */
    private static final Set<Check> NEED_PRIMARY =
            Set.of(Check.NOTIFY, Check.LONG_TRANSACTION, Check.VACUUM, Check.CHILD_NOT_RUN, Check.STATUS);

    /** These have nothing to examine until the store is installed. */
    private static final Set<Check> NEED_STORE = Set.of(
            Check.SEQUENCES, Check.CHILD_NOT_RUN, Check.RETENTION, Check.DOCUMENTS, Check.STATUS, Check.FAILOVER);

    private final SchemaName schema;
    private final Server server;
    private final ConnectionChecks connections;
    private final PrivilegeCheck privileges;
    private final SchemaStateChecks schemaState;
    private final VacuumChecks vacuum;
    private final ProblemChecks problems;
    private final ServerChecks configuration;

    private Examination(Database database, SchemaName schema, Limits limits, Supplier<List<Problem>> source)
            throws SQLException {
        this.schema = schema;
        this.server = Server.read(database);
        this.connections = new ConnectionChecks(database, server, limits);
        this.privileges = new PrivilegeCheck(database, server);
        this.schemaState = new SchemaStateChecks(database, server, schema);
        this.vacuum = new VacuumChecks(database, server, limits);
        this.problems = new ProblemChecks(database, source, new ChildChecks(database, limits));
        this.configuration = new ServerChecks(database, server);
    }

    public static List<Finding> run(
            DataSource dataSource, SchemaName schema, Limits limits, Supplier<List<Problem>> source) {
        Examination examination;
        try {
            examination = new Examination(new Database(dataSource, schema, limits.timeout()), schema, limits, source);
        } catch (SQLException e) {
            throw SqlFailures.of("examining the database", e);
        }
        return Arrays.stream(Check.values())
                .flatMap(check -> examination.examine(check).stream())
                .toList();
    }

    private List<Finding> examine(Check check) {
        Report report = new Report(check, schema);
        if (server.standby() && NEED_PRIMARY.contains(check)) {
            report.add(Severity.UNKNOWN, "This check cannot run on a standby.", "Run the doctor on the primary.");
        } else if (server.installed() || !NEED_STORE.contains(check)) {
            try {
                procedure(check).run(report);
            } catch (SQLException | RuntimeException e) {
                String reason = SqlFailures.reason(e).lines().findFirst().orElse("");
                report.add(Severity.UNKNOWN, "This check could not run: " + reason, advice(e));
            }
        }
        return report.findings();
    }

    private Procedure procedure(Check check) {
        return switch (check) {
            case RIGHTS -> privileges::check;
            case STANDBY -> connections::checkWritable;
            case POOLER -> connections::checkPooler;
            case NOTIFY -> connections::checkNotify;
            case LONG_TRANSACTION -> vacuum::checkTransactions;
            case SEQUENCES -> schemaState::checkSequences;
            case SCHEMA_VERSION -> schemaState::checkVersion;
            case VACUUM -> vacuum::checkTables;
            case CHILD_NOT_RUN, RETENTION, STATUS -> report -> problems.check(check, report);
            case DOCUMENTS -> problems::checkDocuments;
            case DURABILITY -> configuration::checkDurability;
            case SETTINGS -> configuration::checkSettings;
            case FAILOVER -> configuration::checkFailover;
        };
    }

    private static String advice(Throwable failure) {
        if (!(failure instanceof SQLException) && failure.getCause() != null) {
            return advice(failure.getCause());
        }
        String state = failure instanceof SQLException sql ? sql.getSQLState() : null;
        return switch (state == null ? "" : state) {
            case "42501" -> "Run the doctor as the schema's owner, or with the runner role.";
            case "42P01", "42703", "42883" ->
                "Bring the schema to the version of this release, and run the doctor again.";
            case "57014", "55P03" ->
                "Look in pg_locks for a session that locks fanout's tables, or raise the doctor's timeout.";
            default ->
                "Check that the server responds and that the data source allows two connections, and run the doctor again.";
        };
    }

    @FunctionalInterface
    private interface Procedure {
        void run(Report report) throws SQLException;
    }
}
