// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import org.postgresql.PGConnection;

/**
 * Rejects connections to a standby, which accepts no writes and may return stale data. This counts as an outage,
 * because a standby reached during a failover is about to be promoted.
 */
public final class StandbyGuard {

    public static final String REFUSED = "the server is a standby (in recovery), and a store needs the primary:"
            + " connect there, with targetServerType=primary&loadBalanceHosts=true where the URL names several hosts";

    private static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(5);

    private StandbyGuard() {}

    /** Throws a transient connection exception if the server is a standby. */
    public static void requirePrimary(Connection connection) throws SQLException {
        // The cached status may predate a promotion. The round trip of isValid refreshes it.
        if (isStandby(connection)
                && connection.isValid(Math.toIntExact(VALIDATION_TIMEOUT.toSeconds()))
                && isStandby(connection)) {
            throw new SQLTransientConnectionException(REFUSED, SqlFailures.READ_ONLY);
        }
    }

    /** Returns whether the server last reported being a standby, without a round trip. False for a lost connection. */
    public static boolean isStandby(Connection connection) {
        try {
            return connection.isWrapperFor(PGConnection.class)
                    && "on".equals(connection.unwrap(PGConnection.class).getParameterStatus("in_hot_standby"));
        } catch (SQLException lost) {
            return false;
        }
    }
}
