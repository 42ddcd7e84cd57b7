// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The data source for Flyway. Returns unpooled connections, because Flyway holds several at once and would deadlock on
 * a pool of one. Falls back to the pool, which then needs at least two connections.
 */
final class FlywayDataSource implements DataSource {

    /** The network timeout. A migration may rewrite tables, or wait for another process that does. */
    static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(10);

    private final StoreContext storeContext;

    FlywayDataSource(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public Connection getConnection() throws SQLException {
        Connection direct =
                storeContext.direct().open("migration", NETWORK_TIMEOUT).orElse(null);
        return direct == null ? storeContext.connectionRunner().borrow() : direct;
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        throw new SQLFeatureNotSupportedException("connections always use the application's credentials");
    }

    @Override
    public @Nullable PrintWriter getLogWriter() {
        return null;
    }

    @Override
    public void setLogWriter(@Nullable PrintWriter out) throws SQLException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public void setLoginTimeout(int seconds) throws SQLException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public int getLoginTimeout() {
        return 0;
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        throw new SQLException("not a wrapper for " + type.getName());
    }

    @Override
    public boolean isWrapperFor(Class<?> type) {
        return false;
    }
}
