// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a store out of a schema that is being restored, copied or replicated, where a new row would collide with one that
 * arrives later. This counts as an outage. Thread-safe.
 *
 * <p>The store checks when it opens, when its node joins, and when a survey finds other tables or rows than before. While
 * the schema is such a copy, or is missing, every operation repeats the check. Otherwise the guard sends no statement.
 */
public final class CopyGuard {

    /** The system property that declares the JVM a test, which may use a copy without rows and may empty the tables. */
    public static final String TEST_PROPERTY = "dev.fanout.test";

    private static final Logger LOG = LoggerFactory.getLogger(CopyGuard.class);

    private final SchemaName schema;
    private final Statements statements;
    private volatile boolean suspected;
    private volatile @Nullable String logged;

    public CopyGuard(SchemaName schema, Statements statements) {
        this.schema = schema;
        this.statements = statements;
    }

    boolean isSuspected() {
        return suspected;
    }

    void suspect() {
        suspected = true;
    }

    /** Throws {@link StoreUnavailableException} if an earlier check found a copy, and the schema still is one. */
    public void recheck(Connection connection) throws SQLException {
        if (suspected) {
            check(connection, false);
        }
    }

    /** Returns whether the schema is installed. With {@code refuse}, a copy that nothing is loading refuses the start. */
    boolean check(Connection connection, boolean refuse) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(statements.get("jdbc/find-copy"));
                ResultSet row = query.executeQuery()) {
            if (!row.next()) {
                return false;
            }
            if (row.getBoolean("sees_subscribed_tables")) {
                rejectIfFound(
                        connection,
                        row.getBoolean("sees_subscriptions")
                                ? "jdbc/find-subscription"
                                : "jdbc/find-hidden-subscription",
                        refuse);
            }
            rejectIf(row.getString("reason"), false);
            if (row.getBoolean("readable")) {
                if (row.getBoolean("sees_sessions")) {
                    rejectIfFound(connection, "jdbc/find-restore-session", refuse);
                }
                rejectIfFound(connection, "jdbc/find-unused-copy", refuse);
            }
        }
        suspected = false;
        logged = null;
        return true;
    }

    /** A test may use a copy without rows, because test databases are often loaded from a dump or a template. */
    private void rejectIfFound(Connection connection, String statement, boolean refuse) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(statements.get(statement));
                ResultSet row = query.executeQuery()) {
            if (row.next() && !(row.getBoolean("permanent") && Boolean.getBoolean(TEST_PROPERTY))) {
                rejectIf(row.getString("reason"), refuse && row.getBoolean("permanent"));
            }
        }
    }

    private void rejectIf(@Nullable String reason, boolean refuse) {
        if (reason == null) {
            return;
        }
        suspected = true;
        String message = "fanout writes nothing while schema " + schema.value() + " " + FanoutException.oneLine(reason);
        if (refuse) {
            throw new StartRefusedException(message);
        }
        if (!message.equals(logged)) {
            logged = message;
            LOG.warn("{}", message);
        }
        throw new StoreUnavailableException(message, null);
    }
}
