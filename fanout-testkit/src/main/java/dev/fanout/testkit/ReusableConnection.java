// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.Databases.SqlWork;
import dev.fanout.testkit.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Caches one connection for queries in quick succession, such as a test's polling, because starting a backend costs far
 * more than a query. Unlike a pool, it has no thread and need not be closed: the server closes the connection after one
 * idle second. The connection is validated before each use. Thread-safe; concurrent callers get separate connections.
 */
final class ReusableConnection {

    private static final int VALIDATION_TIMEOUT_SECONDS = 5;

    private final DataSource dataSource;
    private final AtomicReference<@Nullable Connection> idle = new AtomicReference<>();

    ReusableConnection(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    <R> R withConnection(SqlWork<R> sqlWork) throws SQLException {
        Connection connection = take();
        try {
            return sqlWork.with(connection);
        } finally {
            keep(connection);
        }
    }

    /** Closes the connection if it is idle. The next query opens a new one. */
    void release() {
        close(idle.getAndSet(null));
    }

    private Connection take() throws SQLException {
        Connection kept = idle.getAndSet(null);
        if (kept != null && kept.isValid(VALIDATION_TIMEOUT_SECONDS)) {
            return kept;
        }
        close(kept);
        return dataSource.getConnection();
    }

    private void keep(Connection connection) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(Sql.named("reset-session"));
            statement.execute(Sql.named("end-when-idle"));
            close(idle.getAndSet(connection));
        } catch (SQLException broken) {
            close(connection);
        }
    }

    private static void close(@Nullable Connection connection) {
        if (connection == null) {
            return;
        }
        try {
            connection.close();
        } catch (SQLException e) {
            throw new IllegalStateException("Could not close a connection: " + e.getMessage(), e);
        }
    }
}
