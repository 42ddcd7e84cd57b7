// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import static dev.fanout.jdbc.internal.Proxies.forward;
import static dev.fanout.jdbc.internal.Proxies.newProxy;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.lang.reflect.InvocationHandler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;

/** Migrates the schema and grants privileges on the connection of the application's migration tool, which stays open. */
public final class HostedMigration implements AutoCloseable {

    private final Connection connection;
    private final String tool;
    private final boolean autoCommit;
    private final StoreContext context;
    private final SchemaChecks checks;

    /** Takes the tool's name for the refusals. */
    public HostedMigration(String tool, Connection connection, SchemaName schema) throws SQLException {
        this.tool = tool;
        this.connection = connection;
        this.autoCommit = connection.getAutoCommit();
        DataSource source = lend(connection);
        this.context = new StoreContext(schema, source, DirectConnections.of(source, source));
        this.checks = new SchemaChecks(context);
        connection.setAutoCommit(true);
    }

    /**
     * Refuses to write into the tool's history table, which is in the connection's current schema. The tool would take fanout's
     * rows for the application's migrations, and skip those.
     */
    public void refuseSharedHistory(String table) throws SQLException {
        String schema = context.schema().value();
        if (table.equals(Migrations.HISTORY) && schema.equals(connection.getSchema())) {
            throw StartRefusedException.of(
                    "schema " + schema + " is also Flyway's default schema, and fanout needs a schema of its own:",
                    "give fanout another schema, or remove this one from Flyway's settings");
        }
    }

    /** Creates or upgrades the schema, and stores the streams that are new or carry a new entity type. */
    public void migrate(Settings settings, List<StreamSpec> streams) throws SQLException {
        List<String> owner = checks.column(connection, "schema/find-other-owner");
        if (!owner.isEmpty()) {
            throw StartRefusedException.of(
                    "the tables of schema "
                            + context.schema().value() + " belong to role "
                            + owner.getFirst() + ", so " + tool + "'s role " + roleOf(connection)
                            + " cannot upgrade them:",
                    "run " + tool + " as their owner, or grant the owner's role to " + tool + "'s role");
        }
        StoreOpener opener = new StoreOpener(context, MigrationMode.MIGRATE, false);
        Layout stored;
        try {
            stored = opener.migrate();
        } catch (StartRefusedException e) {
            if (!RefusalReason.SCHEMA_NOT_PREPARED.matches(e)) {
                throw e;
            }
            throw StartRefusedException.of(
                    tool + "'s role " + roleOf(connection) + " may not migrate schema "
                            + context.schema().value()
                            + ":",
                    "grant it CREATE on the database, or create the schema with that role as its owner",
                    e.getCause() == null ? e : e.getCause());
        }
        List<StreamSpec> missing = streams.stream()
                .filter(stream -> !isStored(stream, stored) && !isBelowFloor(stream, settings))
                .toList();
        if (!missing.isEmpty()) {
            opener.open(new Declaration(missing, List.of(), Codec.defaultCodec(), settings));
        }
    }

    private static boolean isStored(StreamSpec stream, Layout stored) {
        return stored.streams().stream()
                .anyMatch(known -> known.name().equals(stream.name())
                        && known.entityTypes().containsAll(stream.entityTypes()));
    }

    /** The engine refuses such a stream. Storing it first would let the running nodes expire its events. */
    private static boolean isBelowFloor(StreamSpec stream, Settings settings) {
        Duration retention = stream.retention();
        return retention != null && retention.compareTo(settings.retentionFloor()) < 0;
    }

    /**
     * Grants a role the privileges of a runner, unless it has them. Later migrations extend them to new objects. The grants
     * are direct, because the migration tool's role may be unable to create roles.
     */
    public void grantTo(String role) {
        context.connectionRunner().transaction("granting privileges to role " + role, tx -> {
            try (Statement statement = tx.createStatement();
                    PreparedStatement check =
                            tx.prepareStatement(context.statements().get("schema/lacks-grants"))) {
                // Concurrent grants on one table fail.
                statement.execute(context.statements().chain("jdbc/begin-open", "schema/lock-schema"));
                check.setString(1, role);
                try (ResultSet lacking = check.executeQuery()) {
                    if (lacking.next()) {
                        statement.execute(new DdlScript(context.schema()).grantsTo(lacking.getString(1)));
                        LoggerFactory.getLogger(HostedMigration.class)
                                .info(
                                        "Granted role {} its privileges in schema {}",
                                        role,
                                        context.schema().value());
                    }
                }
                return true;
            }
        });
    }

    /** Returns the role that statements on the data source run as. */
    public String roleOf(DataSource source) throws SQLException {
        try (Connection other = source.getConnection()) {
            return roleOf(other);
        }
    }

    private String roleOf(Connection session) throws SQLException {
        return checks.column(session, "schema/read-role").getFirst();
    }

    @Override
    public void close() throws SQLException {
        connection.setAutoCommit(autoCommit);
    }

    /** Returns a data source that always returns the connection, and never closes it. */
    private static DataSource lend(Connection connection) {
        InvocationHandler ignoreClose = (_, method, arguments) ->
                method.getName().equals("close") ? null : forward(connection, method, arguments);
        Object unclosable = newProxy(ignoreClose, Connection.class);
        InvocationHandler source = (_, method, _) -> switch (method.getName()) {
            case "getConnection" -> unclosable;
            case "isWrapperFor" -> false;
            default -> throw new UnsupportedOperationException(method.getName());
        };
        return (DataSource) newProxy(source, DataSource.class);
    }
}
