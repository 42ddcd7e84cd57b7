// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.Databases.Work;
import dev.fanout.testkit.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * One connection for questions that follow each other closely, as those of a test that waits do: a new backend costs the server
 * many times what a question does. Unlike a pool it has no thread, asks before each use whether the server is still there, and
 * needs nobody to close it: the server does after a second. Safe for use by many threads; who finds it in use gets another.
 */
final class KeptConnection {

    private static final int ANSWER_SECONDS = 5;

    private final DataSource dataSource;
    private final AtomicReference<@Nullable Connection> idle = new AtomicReference<>();

    KeptConnection(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    <R> R lend(Work<R> work) throws SQLException {
        Connection connection = take();
        try {
            return work.with(connection);
        } finally {
            keep(connection);
        }
    }

    /** Closes the connection if nobody uses it; the next call opens one. */
    void release() {
        close(idle.getAndSet(null));
    }

    private Connection take() throws SQLException {
        Connection kept = idle.getAndSet(null);
        if (kept != null && kept.isValid(ANSWER_SECONDS)) {
            return kept;
        }
        close(kept);
        return dataSource.getConnection();
    }

    private void keep(Connection connection) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(Sql.named("forget-session"));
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
