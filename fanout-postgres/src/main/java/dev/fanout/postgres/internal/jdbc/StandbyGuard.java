// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import org.postgresql.PGConnection;

/**
 * Keeps the engine off a standby: nothing can be written there, and what is read may be old. It is an outage like any other, since
 * one that an address leads to in a failover is about to be promoted.
 */
public final class StandbyGuard {

    public static final String REFUSED = "the server is a standby (in recovery), and a store needs the primary:"
            + " connect there, with targetServerType=primary where the URL names several hosts";

    private static final Duration ANSWER = Duration.ofSeconds(5);

    private StandbyGuard() {}

    /** Throws what counts as an outage if a connection leads to a standby. */
    public static void refuse(Connection connection) throws SQLException {
        // what it said last may be from before its promotion: it says so again with any answer
        if (isReported(connection)
                && connection.isValid(Math.toIntExact(ANSWER.toSeconds()))
                && isReported(connection)) {
            throw new SQLTransientConnectionException(REFUSED, SqlFailures.READ_ONLY);
        }
    }

    /** Whether the server called itself a standby in its last answer; that costs no question. A lost connection says nothing. */
    public static boolean isReported(Connection connection) {
        try {
            return connection.isWrapperFor(PGConnection.class)
                    && "on".equals(connection.unwrap(PGConnection.class).getParameterStatus("in_hot_standby"));
        } catch (SQLException lost) {
            return false;
        }
    }
}
