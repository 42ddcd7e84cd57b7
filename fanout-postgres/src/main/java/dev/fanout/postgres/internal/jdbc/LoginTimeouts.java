// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.DriverDataSource;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Properties;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Copies the application's data sources and adds timeouts, so that an unanswered login releases its thread and socket.
 * Timeouts in the URL take precedence. Data sources of unknown types are used unchanged.
 */
final class LoginTimeouts {

    /** Applies only during login. Afterwards each connection gets the network timeout for its purpose. */
    private static final int SECONDS = 5;

    private static final String CONNECT = "connectTimeout";
    private static final String SOCKET = "socketTimeout";

    private LoginTimeouts() {}

    static DataSource forDirect(DataSource source) throws SQLException {
        // MUST match the exact class: a subclass may have behaviour that a copy would lose, such as fetching a
        // password.
        return source.getClass() == PGSimpleDataSource.class ? copy((PGSimpleDataSource) source) : source;
    }

    private static DataSource copy(PGSimpleDataSource source) throws SQLException {
        PGSimpleDataSource copy = new PGSimpleDataSource();
        try {
            copy.initializeFrom(source);
        } catch (IOException | ClassNotFoundException e) {
            throw new SQLException("the data source can't be copied: " + source, e);
        }
        copy.setSocketTimeout(SECONDS);
        copy.setConnectTimeout(SECONDS);
        return copy;
    }

    /** Returns the pool's underlying data source, or a copy of it with timeouts. */
    static DataSource forPool(HikariDataSource pool, DataSource source, PoolCredentials login) throws SQLException {
        @Nullable String url = pool.getJdbcUrl();
        if (!(source instanceof DriverDataSource) || url == null || !url.startsWith("jdbc:postgresql:")) {
            return forDirect(source);
        }
        Properties properties = new Properties();
        // The driver silently ignores a property whose value is not a String.
        pool.getDataSourceProperties().forEach((name, value) -> properties.put(name.toString(), value.toString()));
        // Values in the URL take precedence over these.
        properties.put(CONNECT, String.valueOf(SECONDS));
        properties.put(SOCKET, String.valueOf(SECONDS));
        return new DriverDataSource(url, pool.getDriverClassName(), properties, login.user(), login.password());
    }
}
