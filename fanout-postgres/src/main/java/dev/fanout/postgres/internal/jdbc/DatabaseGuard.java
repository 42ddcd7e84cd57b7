// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.AppendRefusedException;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.call.FanoutThread;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses appends through a connection to another database than the engine's, as a routing data source returns. Such an
 * append would commit, and this engine would never deliver it. Thread-safe.
 *
 * <p>A connection with a known JDBC URL costs no round trip. Any other URL may be a pooler or another host name of the same
 * database, so the guard asks the server once.
 */
public final class DatabaseGuard {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseGuard.class);

    private static final int MAX_URLS = 1_000;
    private static final long RECHECK_SECONDS = 5;

    private final Statements statements;
    private final PooledConnectionRunner connectionRunner;
    private volatile @Nullable Served served;

    /** The cluster is null where the role or the provider does not allow reading it. */
    private record Identity(String database, @Nullable String cluster) {

        boolean matches(Identity other) {
            return database.equals(other.database)
                    && (cluster == null || other.cluster == null || cluster.equals(other.cluster));
        }
    }

    /** The engine's database and the URLs that lead to it. A URL may contain a password, so never log this. */
    private record Served(Identity identity, Set<String> urls) {}

    DatabaseGuard(Statements statements, PooledConnectionRunner connectionRunner) {
        this.statements = statements;
        this.connectionRunner = connectionRunner;
    }

    /** Refuses the start on another database product, before any statement fails there. */
    public static void requirePostgres(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        if (!"PostgreSQL".equals(product)) {
            throw StartRefusedException.of(
                    "fanout needs PostgreSQL 15 or later, but the DataSource connects to " + product + ":",
                    "use PostgreSQL, or in a test the testkit (with Spring Boot, @AutoConfigureFanout starts"
                            + " PostgreSQL and @AutoConfigureRecordingAppender needs none)");
        }
    }

    /** Records the database that the engine's own connections lead to. */
    public void identifyServed() {
        served = connectionRunner.autocommit("identifying the database", connection -> {
            Set<String> urls = ConcurrentHashMap.newKeySet();
            urls.add(url(connection));
            try {
                return new Served(identify(connection, true), urls);
            } catch (SQLException e) {
                if (SqlFailures.unavailable(e)) {
                    throw e;
                }
                LOG.debug("the cluster cannot be identified, so only database names are compared", e);
                return new Served(identify(connection, false), urls);
            }
        });
    }

    /** Checks the application's connection. Does nothing until the store is open. */
    public void requireServed(Connection tx) throws SQLException {
        Served known = served;
        if (known == null || known.urls().contains(url(tx))) {
            return;
        }
        Identity actual = identify(tx, known.identity().cluster() != null);
        if (!known.identity().matches(actual)) {
            known = recheck(known);
        }
        if (!known.identity().matches(actual)) {
            String database = known.identity().database();
            throw new AppendRefusedException("the transaction is on database " + actual.database()
                    + (actual.database().equals(database) ? " of another server" : "")
                    + ", but this engine serves database " + database + " and would never deliver the events."
                    + " With a routing DataSource or a database per tenant, run one engine per database,"
                    + " and append through the engine of the transaction's database. If the DataSource routes to a"
                    + " replica outside transactions, give fanout the primary's pool (in Spring Boot, with"
                    + " @FanoutDataSource)");
        }
        if (known.urls().size() < MAX_URLS) {
            known.urls().add(url(tx));
        }
    }

    /** Returns whether the connection's URL is known to lead to the engine's database. Makes no round trip. */
    boolean isKnown(Connection connection) throws SQLException {
        Served known = served;
        return known != null && known.urls().contains(url(connection));
    }

    /** The engine's data source may have moved to another database since it opened, as after a restore. */
    private Served recheck(Served known) {
        FutureTask<Void> task = new FutureTask<>(this::identifyServed, null);
        // Inherits no thread-local values, because a routing data source chooses the database by them.
        Thread thread = FanoutThread.withoutThreadLocals(task, "fanout-identify");
        thread.setDaemon(true);
        thread.start();
        try {
            task.get(RECHECK_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("the engine's database cannot be identified again", e);
        }
        thread.interrupt();
        Served current = served;
        return current == null ? known : current;
    }

    private static String url(Connection connection) throws SQLException {
        return String.valueOf(connection.getMetaData().getURL());
    }

    private Identity identify(Connection connection, boolean withCluster) throws SQLException {
        String database;
        try (PreparedStatement query = connection.prepareStatement(statements.get("jdbc/identify-database"));
                ResultSet row = query.executeQuery()) {
            row.next();
            database = row.getString(1);
            if (!withCluster || !row.getBoolean(2)) {
                return new Identity(database, null);
            }
        }
        try (PreparedStatement query = connection.prepareStatement(statements.get("jdbc/identify-cluster"));
                ResultSet row = query.executeQuery()) {
            row.next();
            return new Identity(database, row.getString(1));
        }
    }
}
