// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.postgresql.PGConnection;

/** Detects connection poolers such as PgBouncer. The probes leave no state on a session. */
public final class PoolerDetector {

    /** One round suffices on an idle pooler. More are needed when other clients compete for its sessions. */
    private static final int ROUNDS = 16;

    /** The statement names no schema. */
    private static final String BACKEND_PID = new Statements(new SchemaName("fanout")).get("jdbc/read-backend-pid");

    private PoolerDetector() {}

    /**
     * Returns whether a pooler, in any mode, is between the driver and the server. A pooler answers the login itself, so the
     * process id that it announces there is not the backend's.
     */
    public static boolean isProxied(Connection connection) throws SQLException {
        return connection.isWrapperFor(PGConnection.class)
                && connection.unwrap(PGConnection.class).getBackendPID() != backendPid(connection);
    }

    /**
     * Returns whether two open connections in autocommit mode share server sessions, as they do in transaction mode. In session
     * mode each keeps a backend of its own. A pooler that reuses the most recent session serves both from one backend, and one
     * that rotates its sessions changes a connection's backend.
     */
    public static boolean shareSessions(Connection first, Connection second) throws SQLException {
        int firstPid = backendPid(first);
        int secondPid = backendPid(second);
        boolean shared = firstPid == secondPid;
        for (int round = 0; round < ROUNDS && !shared; round++) {
            // Twice in a row: strict alternation would hide a rotation between two sessions.
            int once = backendPid(first);
            int twice = backendPid(first);
            shared = once != firstPid || twice != firstPid || backendPid(second) != secondPid;
        }
        return shared;
    }

    private static int backendPid(Connection connection) throws SQLException {
        // A plain statement never becomes a named prepared statement, however often it runs.
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(BACKEND_PID)) {
            row.next();
            return row.getInt(1);
        }
    }
}
