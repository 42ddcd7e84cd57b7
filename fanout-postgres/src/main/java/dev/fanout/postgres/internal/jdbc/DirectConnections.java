// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.PoolUsage;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections outside the pool. A long-lived connection such as the listener's must not be recycled, reported as
 * a leak, or exhaust a pool of one. Thread-safe.
 *
 * <p>Uses the first available source: the configured direct data source, the application's data source if it is a
 * {@code PGSimpleDataSource}, or the settings of a HikariCP pool (URL, driver or data source, user and properties).
 * Other pools do not expose their settings, so no direct connections are available with them.
 *
 * <p>Timeouts apply from the first packet, whatever the source's settings: see {@link TimeLimitedConnector} and {@link
 * LoginTimeouts}.
 */
public final class DirectConnections {

    /** The part of a warning that states what the lack of a connection to the server itself means for shared transactions. */
    public static final String DEADLOCK_RISK = "fanout cannot read lock waits while all connections are in use, so"
            + " PostgreSQL may end a deadlock by failing a request, if events of a transactional handler share a transaction";

    private static final Logger LOG = LoggerFactory.getLogger(DirectConnections.class);

    /** The login timeout, unless the connection's network timeout is shorter. */
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);

    private final Map<String, TimeLimitedConnector> connectors = new ConcurrentHashMap<>();
    private final @Nullable DataSource direct;
    private final @Nullable HikariDataSource pool;

    private DirectConnections(@Nullable DataSource direct, @Nullable HikariDataSource pool) {
        this.direct = direct;
        this.pool = pool;
    }

    /**
     * Chooses the source of direct connections, and logs a warning if there is none.
     *
     * @param pool the application's data source, possibly wrapped
     * @param direct an unpooled data source, or null
     * @throws StartRefusedException if the source would be a pool of HikariCP 6 or older
     */
    public static DirectConnections of(DataSource pool, @Nullable DataSource direct) {
        if (direct != null) {
            return new DirectConnections(direct, null);
        }
        if (pool instanceof PGSimpleDataSource simple) {
            return new DirectConnections(simple, null);
        }
        HikariDataSource hikari = unwrap(pool);
        if (hikari == null) {
            LOG.warn(
                    "no connection can be opened outside the pool, so LISTEN is not used and the relay only polls;"
                            + " give PostgresStore.direct(..) an unpooled DataSource. Without one, {}. pool={}",
                    DEADLOCK_RISK,
                    pool.getClass().getName());
        } else {
            requireHikari7();
        }
        return new DirectConnections(null, hikari);
    }

    /** With an older version, {@link PoolCredentials} would fail each heartbeat, and the node would deliver nothing. */
    private static void requireHikari7() {
        try {
            Class.forName("com.zaxxer.hikari.HikariCredentialsProvider");
        } catch (ClassNotFoundException older) {
            throw StartRefusedException.of(
                    "fanout needs HikariCP 7.0 or later, but the application has an older one:",
                    "upgrade com.zaxxer:HikariCP",
                    older);
        }
    }

    /** Returns whether there is a source of direct connections. */
    public boolean available() {
        return direct != null || pool != null;
    }

    /**
     * Opens a connection in autocommit mode. The caller closes it.
     *
     * @param purpose the label for {@code application_name}
     * @param networkTimeout the network timeout; also limits the login, which takes at most five seconds
     * @return the connection, or empty if there is no source of direct connections
     * @throws dev.fanout.StoreUnavailableException if the database is unreachable
     */
    public Optional<Connection> open(String purpose, Duration networkTimeout) {
        if (!available()) {
            return Optional.empty();
        }
        try {
            TimeLimitedConnector connector = connectors.computeIfAbsent(purpose, TimeLimitedConnector::new);
            Connection opened = connector.connect(
                    this::connect, networkTimeout.compareTo(LOGIN_TIMEOUT) < 0 ? networkTimeout : LOGIN_TIMEOUT);
            prepare(opened, purpose, networkTimeout);
            return Optional.of(opened);
        } catch (SQLException e) {
            throw SqlFailures.of("connecting for " + purpose, e);
        }
    }

    private Connection connect() throws SQLException {
        return direct != null
                ? LoginTimeouts.forDirect(direct).getConnection()
                : connectLike(Objects.requireNonNull(pool));
    }

    private static Connection connectLike(HikariDataSource pool) throws SQLException {
        PoolCredentials login = PoolCredentials.of(pool);
        DataSource source = LoginTimeouts.forPool(pool, source(pool), login);
        Connection connection =
                login.user() == null ? source.getConnection() : source.getConnection(login.user(), login.password());
        String init = pool.getConnectionInitSql();
        if (init != null) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(init);
            } catch (SQLException e) {
                close(connection, e);
                throw e;
            }
        }
        return connection;
    }

    /** Returns the pool's underlying data source. HikariCP creates it lazily, with the first connection. */
    private static DataSource source(HikariDataSource pool) throws SQLException {
        if (pool.getHikariPoolMXBean() == null) {
            pool.getConnection().close();
        }
        return ((HikariPool) pool.getHikariPoolMXBean()).getUnwrappedDataSource();
    }

    private static void prepare(Connection connection, String purpose, Duration networkTimeout) throws SQLException {
        try {
            StandbyGuard.requirePrimary(connection);
            connection.setAutoCommit(true);
            connection.setNetworkTimeout(Runnable::run, Math.toIntExact(networkTimeout.toMillis()));
            // The driver sends a session-level SET, which would stay on a pooler's shared session.
            if (!PoolerDetector.isProxied(connection)) {
                connection.setClientInfo("ApplicationName", "fanout " + purpose);
            }
        } catch (SQLException e) {
            close(connection, e);
            throw e;
        }
    }

    private static void close(Connection connection, SQLException cause) {
        try {
            connection.close();
        } catch (SQLException e) {
            cause.addSuppressed(e);
        }
    }

    /** Returns the maximum size of a possibly wrapped pool, or empty if it is unknown. */
    public static OptionalInt sizeOf(DataSource pool) {
        HikariDataSource hikari = unwrap(pool);
        return hikari == null ? OptionalInt.empty() : OptionalInt.of(hikari.getMaximumPoolSize());
    }

    /** Returns whether a pool gives each connection this {@code search_path}, as its schema or in its first statement. */
    public static boolean setsSearchPath(DataSource pool, String path) {
        HikariDataSource hikari = unwrap(pool);
        String quotes = "[\\s'\"]";
        String plain = path.replaceAll(quotes, "");
        return hikari != null
                && (plain.equals(hikari.getSchema())
                        || Objects.toString(hikari.getConnectionInitSql(), "")
                                .replaceAll(quotes, "")
                                .matches("(?i)set(session)?(search_path(to|=)|schema)" + Pattern.quote(plain) + ";?"));
    }

    /** Returns an observer of a possibly wrapped pool, or empty if it is not HikariCP. */
    public static Optional<PoolUsage> usageOf(DataSource pool) {
        HikariDataSource hikari = unwrap(pool);
        return hikari == null ? Optional.empty() : Optional.of(new HikariPoolUsage(hikari));
    }

    private static @Nullable HikariDataSource unwrap(DataSource pool) {
        try {
            if (pool instanceof HikariDataSource hikari) {
                return hikari;
            }
            return pool.isWrapperFor(HikariDataSource.class) ? pool.unwrap(HikariDataSource.class) : null;
        } catch (NoClassDefFoundError absent) {
            // An application with another pool excludes HikariCP, because Spring Boot would prefer it.
            return null;
        } catch (SQLException | RuntimeException e) {
            // A routing data source throws if it has no target for the current thread.
            LOG.debug("{} cannot be unwrapped", pool.getClass().getName(), e);
            return null;
        }
    }
}
