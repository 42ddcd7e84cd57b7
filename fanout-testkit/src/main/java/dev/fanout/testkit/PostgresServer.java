// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.PostgresSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A real PostgreSQL server for tests. The first applicable source is used:
 *
 * <ol>
 * <li>The server at {@code fanout.test.jdbcUrl}, if set: {@code jdbc:postgresql://host/db?user=..&password=..}. The
 * user must be allowed to create databases. The server's settings are not changed.
 * <li>A container of the image {@code fanout.test.postgres.image} (default {@code postgres:17}), if {@code
 * fanout.test.postgres} is {@code docker}. With {@code auto} (the default), a container is used if Testcontainers 2
 * is on the class path and finds a Docker daemon; if it fails to start, the embedded server is used.
 * <li>{@link EmbeddedPostgres}, from binaries on the class path. The value {@code embedded} selects it explicitly.
 * It does not run on Windows.
 * </ol>
 *
 * <p>Each setting is read from a system property, then from the environment ({@code FANOUT_TEST_JDBC_URL}, {@code
 * FANOUT_TEST_POSTGRES}, {@code FANOUT_TEST_POSTGRES_IMAGE}). Servers are thread-safe.
 *
 * <p>Starting a server sets the system property {@code dev.fanout.test} to {@code true}, unless it has a value. fanout
 * then accepts a schema-only copy, and does not report emptied tables as {@code data_lost}.
 */
public sealed interface PostgresServer extends AutoCloseable
        permits EmbeddedPostgres, DockerPostgres, ExternalPostgres {

    /**
     * Starts a fast, non-durable server, which may lose data in a crash.
     *
     * @return the server
     * @throws IllegalStateException if no server is available; the message gives the remedy
     */
    static PostgresServer start() {
        return Servers.start(PostgresSource.chosen(), Durability.NONE);
    }

    /**
     * Starts a server that flushes commits to disk before acknowledging them, for crash and performance tests.
     *
     * @return the server
     * @throws IllegalStateException if no server is available; the message gives the remedy
     */
    static PostgresServer startDurable() {
        return Servers.start(PostgresSource.chosen(), Durability.FULL);
    }

    /**
     * Returns the URL of a database on this server.
     *
     * @param database the database name
     * @return a JDBC URL without user and password
     */
    String jdbcUrl(String database);

    /** {@return the user that tests connect as, which may create databases} */
    String user();

    /** {@return the user's password, or an empty string if none is needed} */
    String password();

    /** {@return the name of a permanent database, used to create and drop test databases} */
    String maintenanceDatabase();

    /**
     * Returns an unpooled data source.
     *
     * @param database the database name
     * @return the data source
     */
    default DataSource dataSource(String database) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(jdbcUrl(database));
        source.setUser(user());
        source.setPassword(password());
        return source;
    }

    /**
     * Opens a connection.
     *
     * @param database the database name
     * @return the connection, which the caller must close
     * @throws SQLException if the connection fails
     */
    default Connection connect(String database) throws SQLException {
        return dataSource(database).getConnection();
    }

    /**
     * Creates an empty database with a unique name.
     *
     * @return the database, which {@link TestDatabase#close()} drops
     */
    default TestDatabase createDatabase() {
        return Databases.create(this);
    }

    /**
     * Returns a handle to an existing database, such as one that a standby has replicated from its primary.
     *
     * @param name the database name
     * @return the database, which {@link TestDatabase#close()} drops
     */
    default TestDatabase database(String name) {
        return new TestDatabase(this, name, null);
    }

    /**
     * Creates and migrates a template from which databases can be cloned.
     *
     * @param migration creates the schema in an empty database
     * @return the template
     */
    default DatabaseTemplate template(Consumer<? super DataSource> migration) {
        return DatabaseTemplate.of(this, migration);
    }

    /**
     * Terminates all connections to a database, as an administrator or a failover would.
     *
     * @param database the database name
     * @return the number of connections terminated
     */
    default int terminateBackends(String database) {
        return Databases.terminateBackends(this, database);
    }

    /** Stops the server if the testkit started it. An external server keeps running. */
    @Override
    void close();
}
