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
 * Copies of the application's data sources, with timeouts of our own: a login that is not answered then ends by itself, with
 * its thread and its socket. What a URL says stays. Sources of other kinds are used as they are.
 */
final class LoginTimeouts {

    /** Only until the login is over: then each connection gets the limit of its purpose. */
    private static final int SECONDS = 5;

    private static final String CONNECT = "connectTimeout";
    private static final String SOCKET = "socketTimeout";

    private LoginTimeouts() {}

    static DataSource likeDirect(DataSource source) throws SQLException {
        // MUST be this very class: a subclass may fetch its password, or do anything else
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

    /** What the pool opens its connections with, or its like. */
    static DataSource likePooled(HikariDataSource pool, DataSource source, PoolCredentials login) throws SQLException {
        @Nullable String url = pool.getJdbcUrl();
        if (!(source instanceof DriverDataSource) || url == null || !url.startsWith("jdbc:postgresql:")) {
            return likeDirect(source);
        }
        Properties properties = new Properties();
        // The driver silently ignores a property whose value is not a String.
        pool.getDataSourceProperties().forEach((name, value) -> properties.put(name.toString(), value.toString()));
        // what the URL says comes before these
        properties.put(CONNECT, String.valueOf(SECONDS));
        properties.put(SOCKET, String.valueOf(SECONDS));
        return new DriverDataSource(url, pool.getDriverClassName(), properties, login.user(), login.password());
    }
}
