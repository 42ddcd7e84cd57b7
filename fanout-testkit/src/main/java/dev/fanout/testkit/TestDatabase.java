// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A dedicated test database, with helpers for common statements.
 *
 * <p>Each helper call commits and leaves no session state behind. Query helpers keep their connection for up to one
 * second to make polling cheap; {@link #backends()} and {@link #terminateBackends()} exclude that connection. Helpers
 * wrap {@link SQLException} in an {@link IllegalStateException} that includes the statement; use {@link #connect()} to
 * assert on an SQLState. Thread-safe.
 */
public final class TestDatabase implements AutoCloseable {

    private final PostgresServer server;
    private final String name;
    private final @Nullable String template;
    private final DataSource dataSource;
    private final ReusableConnection reader;
    private final Queue<HikariDataSource> pools = new ConcurrentLinkedQueue<>();

    TestDatabase(PostgresServer server, String name, @Nullable String template) {
        this.server = server;
        this.name = name;
        this.template = template;
        this.dataSource = server.dataSource(name);
        this.reader = new ReusableConnection(dataSource);
    }

    /** {@return the server that hosts this database} */
    public PostgresServer server() {
        return server;
    }

    /** {@return the database name} */
    public String name() {
        return name;
    }

    /** {@return the JDBC URL, without user and password} */
    public String jdbcUrl() {
        return server.jdbcUrl(name);
    }

    /** {@return the user to connect as, which owns the database} */
    public String user() {
        return server.user();
    }

    /** {@return the user's password, or an empty string if none is needed} */
    public String password() {
        return server.password();
    }

    /** {@return an unpooled data source} */
    public DataSource dataSource() {
        return dataSource;
    }

    /**
     * Opens a connection.
     *
     * @return the connection, which the caller must close
     * @throws SQLException if the connection fails
     */
    public Connection connect() throws SQLException {
        return dataSource.getConnection();
    }

    /**
     * Creates a pool that opens connections on demand.
     *
     * @param size the maximum number of connections, at least 1
     * @return the pool, which is closed when this database is closed
     */
    public HikariDataSource pool(int size) {
        HikariConfig config = new HikariConfig();
        config.setPoolName("pool-" + name);
        config.setDataSource(dataSource);
        config.setMaximumPoolSize(size);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1); // skips Hikari's initial test connection
        HikariDataSource pool = new HikariDataSource(config);
        pools.add(pool);
        return pool;
    }

    /**
     * Executes a statement. Without parameters, several statements may be separated by semicolons.
     *
     * @param sql the statement
     * @param parameters its parameters
     * @return the first statement's update count, or 0 if it has none
     */
    public int execute(String sql, @Nullable Object... parameters) {
        reader.release(); // the statement may change session defaults
        try (Connection connection = connect();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, parameters);
            statement.execute();
            return Math.max(statement.getUpdateCount(), 0);
        } catch (SQLException e) {
            throw failed(sql, e);
        }
    }

    /**
     * Queries a single value as text, such as {@code SELECT state FROM ..}.
     *
     * @param sql a single-column query
     * @param parameters its parameters
     * @return the value of its only row
     * @throws IllegalStateException unless the result is exactly one non-NULL value
     */
    public String text(String sql, @Nullable Object... parameters) {
        List<String> column = column(sql, parameters);
        if (column.size() != 1) {
            throw new IllegalStateException("Expected one row and got " + column.size() + ": " + sql);
        }
        return column.getFirst();
    }

    /**
     * Queries a single integer, such as {@code SELECT count(*) FROM ..}.
     *
     * @param sql a single-column query
     * @param parameters its parameters
     * @return the value of its only row
     * @throws IllegalStateException unless the result is exactly one non-NULL integer
     */
    public long number(String sql, @Nullable Object... parameters) {
        String text = text(sql, parameters);
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalStateException("Expected a number and got '" + text + "': " + sql, e);
        }
    }

    /**
     * Reads one column.
     *
     * @param sql a query whose first column is read
     * @param parameters its parameters
     * @return its values as text, in order
     * @throws IllegalStateException if one is NULL
     */
    public List<String> column(String sql, @Nullable Object... parameters) {
        try {
            return reader.withConnection(connection -> read(connection, sql, parameters));
        } catch (SQLException e) {
            throw failed(sql, e);
        }
    }

    /**
     * Lists the connections to this database, excluding the one used by this call.
     *
     * @return the backend of each connection, oldest first
     */
    public List<Backend> backends() {
        reader.release();
        return Databases.backends(server, name);
    }

    /**
     * Terminates all connections, as an administrator or a failover would.
     *
     * @return the number of connections terminated
     */
    public int terminateBackends() {
        reader.release();
        return server.terminateBackends(name);
    }

    /**
     * Replaces the database with a fresh clone of its template under the same name, to isolate a test from earlier
     * ones. All connections are terminated; pools stay open and reconnect.
     *
     * @throws IllegalStateException if this is a handle to a pre-existing database, or its template is closed
     */
    public void reset() {
        if (template == null) {
            throw new IllegalStateException(this + " cannot be reset, because it was not created through this handle");
        }
        Databases.drop(server, name);
        Databases.copy(server, template, name);
    }

    /** Closes the pools, terminates remaining connections and drops the database. */
    @Override
    public void close() {
        disconnect();
        Databases.drop(server, name);
    }

    @Override
    public String toString() {
        return jdbcUrl();
    }

    void disconnect() {
        reader.release();
        pools.forEach(HikariDataSource::close);
    }

    private static List<String> read(Connection connection, String sql, @Nullable Object[] parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, parameters);
            List<String> values = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    values.add(notNull(rows.getString(1), sql));
                }
            }
            return values;
        }
    }

    private static void bind(PreparedStatement statement, @Nullable Object[] parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            statement.setObject(i + 1, parameters[i]);
        }
    }

    private static IllegalStateException failed(String sql, SQLException e) {
        return new IllegalStateException(e.getMessage() + "\nin: " + sql, e);
    }

    private static String notNull(@Nullable String value, String sql) {
        if (value == null) {
            throw new IllegalStateException("Unexpected NULL: " + sql);
        }
        return value;
    }
}
