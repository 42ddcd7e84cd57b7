// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Creates, clones and drops databases, using separate connections to the maintenance database. */
final class Databases {

    /** PostgreSQL refuses to clone a database with open connections; this template accepts none. */
    private static final String EMPTY = "template0";

    /** Work on one connection. */
    interface SqlWork<R> {
        R with(Connection connection) throws SQLException;
    }

    private Databases() {}

    static TestDatabase create(PostgresServer server) {
        return cloneOf(server, EMPTY);
    }

    static TestDatabase cloneOf(PostgresServer server, String template) {
        String name = newName();
        copy(server, template, name);
        return new TestDatabase(server, name, template);
    }

    static void copy(PostgresServer server, String template, String database) {
        execute(server, Sql.fill(Sql.named("clone-database", "template", template), "database", database));
    }

    static void seal(PostgresServer server, String template) {
        execute(server, Sql.named("seal-template", "template", template));
    }

    static void drop(PostgresServer server, String database) {
        execute(server, Sql.named("drop-database", "database", database));
    }

    static List<Backend> backends(PostgresServer server, String database) {
        return onMaintenance(server, connection -> listBackends(connection, database));
    }

    /** Returns the backends that are still connected after the grace period. */
    static List<Backend> backendsAfter(PostgresServer server, String database, Duration grace) {
        long end = System.nanoTime() + grace.toNanos();
        return onMaintenance(server, connection -> {
            List<Backend> remaining = listBackends(connection, database);
            while (!remaining.isEmpty() && System.nanoTime() < end) {
                pauseBriefly(connection);
                remaining = listBackends(connection, database);
            }
            return remaining;
        });
    }

    static int terminateBackends(PostgresServer server, String database) {
        return onMaintenance(server, connection -> {
            try (PreparedStatement terminate = connection.prepareStatement(Sql.named("terminate-backends"))) {
                terminate.setString(1, database);
                try (ResultSet ended = terminate.executeQuery()) {
                    ended.next();
                    return ended.getInt(1);
                }
            }
        });
    }

    /** Fails if a different server is listening on the expected port. */
    static void requireDataDirectory(PostgresServer server, Path expected) {
        String actual = onMaintenance(server, connection -> {
            try (Statement show = connection.createStatement();
                    ResultSet row = show.executeQuery(Sql.named("show-data-directory"))) {
                row.next();
                return row.getString(1);
            }
        });
        if (!Path.of(actual).equals(expected)) {
            throw new IllegalStateException("A different server is running at " + server + ": its data directory is "
                    + actual + ", not " + expected);
        }
    }

    private static String newName() {
        return "fanout_test_" + UUID.randomUUID().toString().replace("-", "");
    }

    private static List<Backend> listBackends(Connection connection, String database) throws SQLException {
        List<Backend> backends = new ArrayList<>();
        try (PreparedStatement list = connection.prepareStatement(Sql.named("list-backends"))) {
            list.setString(1, database);
            try (ResultSet rows = list.executeQuery()) {
                while (rows.next()) {
                    backends.add(new Backend(rows.getInt(1), rows.getString(2), rows.getString(3), rows.getString(4)));
                }
            }
        }
        return List.copyOf(backends);
    }

    private static void pauseBriefly(Connection connection) throws SQLException {
        try (Statement pause = connection.createStatement()) {
            pause.execute(Sql.named("pause"));
        }
    }

    private static void execute(PostgresServer server, String sql) {
        onMaintenance(server, connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute(sql);
            }
        });
    }

    private static <R> R onMaintenance(PostgresServer server, SqlWork<R> sqlWork) {
        try (Connection connection = server.connect(server.maintenanceDatabase())) {
            return sqlWork.with(connection);
        } catch (SQLException e) {
            throw new IllegalStateException("Could not administer " + server + ": " + e.getMessage(), e);
        }
    }
}
