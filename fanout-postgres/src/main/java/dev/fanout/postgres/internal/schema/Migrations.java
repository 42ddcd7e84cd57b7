// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.internal.jdbc.MissingPrivilegeErrors;
import dev.fanout.postgres.internal.jdbc.ServerInfo;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the schema to this release, or checks that it is current.
 *
 * <p>One query compares the history first, so a start with nothing to do needs no extra privileges or connections.
 *
 * <p>All missing migrations run in one transaction: in a new schema with the SQL of the install script, and otherwise with
 * that of the upgrade script, which keeps lock waits short. Processes that start together wait for each other on
 * transaction-level advisory locks. The history has Flyway's format, but Flyway does not run: it would load
 * about 500 classes and parse each migration.
 *
 * <p>A release starts if it knows every migration whose history row has a version. Later rows are written without one, and
 * a migration that ends the support for a release fills it in.
 */
record Migrations(StoreContext storeContext, MigrationMode mode) {

    static final String HISTORY = "flyway_schema_history";

    /** The last migration that is recorded with its version, which is the last one of the oldest release that may start. */
    static final int ALWAYS_REQUIRED = 79;

    /** A migration may rewrite tables, or wait for another process that does. */
    private static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(10);

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    /** The SQLState of RAISE WARNING. The server's own notices have others. */
    private static final String RAISED_WARNING = "01000";

    private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);

    private static final String OWN_SCHEMA = ": fanout needs a schema of its own.";
    private static final String CHOOSE_SCHEMA =
            "Remove the call of schema(..) to use the default, fanout, or name a schema"
                    + " that is empty or does not exist yet";

    private record AppliedMigration(String version, String script, int checksum, boolean success, boolean required) {}

    /**
     * Migrates the schema to this release if necessary.
     *
     * @throws StartRefusedException if the schema requires a newer release, its history differs, or it is older and may not be migrated
     */
    void migrateOrValidate(ServerInfo serverInfo) {
        List<Migration> wanted = Migration.all();
        List<AppliedMigration> applied = serverInfo.hasHistory() ? readHistory(serverInfo) : List.of();
        compare(wanted, applied);
        if (applied.size() > wanted.size()) {
            LOG.info(
                    "Schema {} is at version {}, and allows this release, which knows version {}",
                    schema(),
                    applied.size(),
                    wanted.size());
        }
        if (applied.size() >= wanted.size()) {
            return;
        }
        if (applied.isEmpty()) {
            refuseForeignObjects();
        }
        if (mode == MigrationMode.VALIDATE) {
            throw MissingPrivilegeErrors.schemaNotPrepared(
                    "schema " + schema() + " has " + applied.size() + " of the " + wanted.size()
                            + " migrations of this release, and the mode is VALIDATE:",
                    "let a DBA run the script of " + scriptFor(applied) + ", or use MigrationMode.MIGRATE",
                    null);
        }
        try {
            applyWhenUnblocked(serverInfo, wanted);
            LOG.info("Finished migrating schema {}, now at version v{}", schema(), wanted.size());
        } catch (StartRefusedException e) {
            throw e;
        } catch (FanoutException e) {
            if (!applied.isEmpty() && e.getCause() instanceof SQLException sql && SqlFailures.forbidden(sql)) {
                throw MissingPrivilegeErrors.schemaNotPrepared(
                        "schema " + schema() + " needs an upgrade, which role " + serverInfo.role() + " may not run ("
                                + SqlFailures.reason(sql) + "):",
                        "start once as the schema's owner, or let a DBA run the" + " script of " + scriptFor(applied),
                        e);
            }
            throw MissingPrivilegeErrors.toStartFailure(storeContext, serverInfo.role(), e);
        }
    }

    private String scriptFor(List<AppliedMigration> applied) {
        return applied.isEmpty()
                ? "PostgresStore.script()"
                : "PostgresStore.upgradeScript(\"" + schema() + "\", "
                        + applied.getLast().version() + ")";
    }

    private void refuseForeignObjects() {
        String what = "checking that schema " + schema() + " is empty";
        List<String> found =
                storeContext.call(what, "schema/foreign-objects", call -> call.query(row -> row.getString(1)));
        if (!found.isEmpty()) {
            throw StartRefusedException.of(
                    "schema " + schema() + " already holds other objects, such as " + String.join(", ", found)
                            + OWN_SCHEMA,
                    CHOOSE_SCHEMA);
        }
    }

    private void compare(List<Migration> wanted, List<AppliedMigration> applied) {
        if (!applied.isEmpty()
                && !applied.getFirst().script().equals(wanted.getFirst().script())) {
            throw StartRefusedException.of(
                    "schema " + schema() + " holds another application's Flyway history, which begins with "
                            + applied.getFirst().script() + OWN_SCHEMA,
                    CHOOSE_SCHEMA);
        }
        for (int i = applied.size() - 1; i >= wanted.size(); i--) {
            if (applied.get(i).required()) {
                throw StartRefusedException.of(
                        "schema " + schema() + " requires version "
                                + applied.get(i).version()
                                + ", newer than this release, which knows version "
                                + wanted.getLast().version() + ":",
                        "upgrade fanout-postgres in this process");
            }
        }
        for (int i = 0; i < Math.min(applied.size(), wanted.size()); i++) {
            compare(wanted.get(i), applied.get(i));
        }
    }

    private void compare(Migration wanted, AppliedMigration applied) {
        if (!applied.success()) {
            throw StartRefusedException.of(
                    "migration " + applied.script() + " of schema " + schema() + " once failed:",
                    "see its row in " + schema() + "." + HISTORY + ", repair, and remove the row");
        }
        if (!applied.version().equals(wanted.version()) || applied.checksum() != wanted.checksum()) {
            throw StartRefusedException.of(
                    "schema " + schema() + " was made by " + applied.script()
                            + " with checksum "
                            + applied.checksum() + ", this release has " + wanted.script() + " with "
                            + wanted.checksum()
                            + ":",
                    "use the release that made it, or another schema");
        }
    }

    private List<AppliedMigration> readHistory(ServerInfo serverInfo) {
        if (!serverInfo.mayUse()) {
            throw MissingPrivilegeErrors.refused(storeContext, serverInfo.role(), "usage on schema " + schema());
        }
        try {
            return storeContext.connectionRunner().autocommit("reading the schema's history", this::readHistory);
        } catch (FanoutException e) {
            throw MissingPrivilegeErrors.toStartFailure(storeContext, serverInfo.role(), e);
        }
    }

    private List<AppliedMigration> readHistory(Connection connection) throws SQLException {
        return storeContext
                .prepare(connection, "schema/read-history")
                .query(row -> new AppliedMigration(
                        row.getString(1), row.getString(2), row.getInt(3), row.getBoolean(4), row.getBoolean(5)));
    }

    /** Repeats the upgrade while other sessions hold its locks. The SQL pauses between attempts. */
    private void applyWhenUnblocked(ServerInfo serverInfo, List<Migration> wanted) {
        long start = System.nanoTime();
        String logged = "";
        while (true) {
            try {
                apply(serverInfo, wanted).forEach(warning -> LOG.warn("Schema {}: {}", schema(), warning));
                return;
            } catch (FanoutException e) {
                if (!(e.getCause() instanceof SQLException sql) || !LOCK_NOT_AVAILABLE.equals(sql.getSQLState())) {
                    throw e;
                }
                String blockers =
                        SqlFailures.reason(sql).lines().findFirst().orElse("").replaceFirst("^ERROR: ", "");
                if (Thread.currentThread().isInterrupted()
                        || System.nanoTime() - start > DdlScript.LOCK_PATIENCE.toNanos()) {
                    throw StartRefusedException.of(
                            "stopped waiting, and changed nothing: " + blockers + ".",
                            "Start again when those transactions"
                                    + " have ended, or end them with pg_terminate_backend(pid)",
                            e);
                }
                if (!blockers.equals(logged)) {
                    LOG.warn("{}. Appends continue, and the upgrade tries again", blockers);
                    logged = blockers;
                }
            }
        }
    }

    /** Applies the migrations that are still missing once the locks are held, and returns the warnings that they raise. */
    private Set<String> apply(ServerInfo serverInfo, List<Migration> wanted) {
        DdlScript script = new DdlScript(storeContext.schema());
        Statements statements = storeContext.statements();
        return storeContext
                .connectionRunner()
                .sharedTransaction("migrating schema " + schema(), (connection, limit) -> {
                    limit.useForApplication(NETWORK_TIMEOUT);
                    limit.options().suspend();
                    try (Statement statement = connection.createStatement()) {
                        statement.setEscapeProcessing(false);
                        statement.execute(statements.chain("jdbc/begin-open", "schema/lock-schema"));
                        if (!serverInfo.hasSchema()) {
                            statement.execute(statements.get("schema/create-schema"));
                        }
                        if (!serverInfo.hasHistory()) {
                            statement.execute(script.historyTable());
                        }
                        List<AppliedMigration> applied = readHistory(connection);
                        compare(wanted, applied);
                        if (applied.isEmpty()
                                && !new SchemaChecks(storeContext)
                                        .column(connection, "schema/read-version-comment")
                                        .isEmpty()) {
                            throw StartRefusedException.of(
                                    "schema " + schema() + " has fanout's tables, but has lost " + HISTORY + ":",
                                    "restore that table from a backup. In a test, drop the schema");
                        }
                        Set<String> warnings = new LinkedHashSet<>();
                        if (applied.size() < wanted.size()) {
                            statement.execute(
                                    applied.isEmpty() ? script.migrations(0) : script.upgradeRound(applied.size()));
                            for (SQLWarning next = statement.getWarnings();
                                    next != null;
                                    next = next.getNextWarning()) {
                                if (RAISED_WARNING.equals(next.getSQLState())) {
                                    warnings.add(next.getMessage());
                                }
                            }
                        }
                        return warnings;
                    }
                });
    }

    private String schema() {
        return storeContext.schema().value();
    }
}
