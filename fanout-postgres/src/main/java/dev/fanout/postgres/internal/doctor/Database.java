// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.OutsideTransactionConnectionSource;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.TimeLimitedConnector;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;

/**
 * Runs the doctor's statements, each with a timeout on the server and a longer one on the socket.
 *
 * <p>Statements are never prepared and run in autocommit mode, so they work through a transaction pooler whatever the
 * driver's {@code prepareThreshold}, and hold no lock or snapshot between calls.
 */
final class Database {

    /** Lets the server's timeout fire first, because that keeps the connection usable. */
    private static final Duration SOCKET_GRACE = Duration.ofSeconds(2);

    private final OutsideTransactionConnectionSource source;
    private final Statements statements;
    private final Duration timeout;

    Database(DataSource dataSource, SchemaName schema, Duration timeout) {
        this.statements = new Statements(schema);
        this.source = new OutsideTransactionConnectionSource(dataSource);
        this.timeout = timeout;
    }

    /** Runs one query on a connection of its own, so that a broken connection affects no other check. */
    <T> List<T> query(String name, MultiResults.Reader<T> mapper) throws SQLException {
        try (Session session = connect()) {
            return session.query(sql(name), mapper);
        }
    }

    String sql(String name) {
        return statements.get(name);
    }

    Session connect() throws SQLException {
        Connection connection = new TimeLimitedConnector("doctor").connect(source::borrow, timeout);
        try {
            return new Session(connection);
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Waits between two samples. May return early. */
    static void pause(Duration time) throws SQLException {
        LockSupport.parkNanos(time.toNanos());
        if (Thread.currentThread().isInterrupted()) {
            throw new SQLException("the thread was interrupted");
        }
    }

    static Duration seconds(ResultSet row, String column) throws SQLException {
        return Duration.ofMillis(Math.round(row.getDouble(column) * 1000));
    }

    /** A borrowed connection. Closing it restores its settings. */
    final class Session implements AutoCloseable {

        private final Connection connection;
        private final boolean autoCommit;
        private final int networkTimeout;

        private Session(Connection connection) throws SQLException {
            this.connection = connection;
            this.autoCommit = connection.getAutoCommit();
            this.networkTimeout = connection.getNetworkTimeout();
            connection.setNetworkTimeout(
                    Runnable::run, (int) timeout.plus(SOCKET_GRACE).toMillis());
            connection.setAutoCommit(true);
        }

        Connection connection() {
            return connection;
        }

        void execute(String sql) throws SQLException {
            try (Statement statement = connection.createStatement()) {
                statement.execute(limited(sql));
            }
        }

        <T> List<T> query(String sql, MultiResults.Reader<T> mapper) throws SQLException {
            try (Statement statement = connection.createStatement()) {
                statement.execute(limited(sql));
                statement.getMoreResults();
                List<T> rows = new ArrayList<>();
                try (ResultSet row = statement.getResultSet()) {
                    while (row.next()) {
                        rows.add(mapper.of(row));
                    }
                }
                return rows;
            }
        }

        private String limited(String sql) {
            return sql("doctor/limit-check").replace("${millis}", Long.toString(timeout.toMillis())) + ";\n" + sql;
        }

        @Override
        public void close() throws SQLException {
            try (connection) {
                if (!connection.isClosed()) {
                    connection.setAutoCommit(autoCommit);
                    connection.setNetworkTimeout(Runnable::run, networkTimeout);
                }
            }
        }
    }
}
