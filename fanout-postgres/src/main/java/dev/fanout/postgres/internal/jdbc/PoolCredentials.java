// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariCredentialsProvider;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The user and password with which a HikariCP pool would open its next connection. They are read again for every
 * connection, because passwords rotate and tokens expire.
 *
 * @param user the user, or null if the URL or the underlying data source names it
 * @param password the password, or null
 */
record PoolCredentials(@Nullable String user, @Nullable String password) {

    /**
     * Asks the credentials provider, else an overridden {@code getCredentials()}, else the two getters. A {@code HikariConfig}
     * parameter would make the verifier load HikariCP for the caller, even where it is absent.
     */
    static PoolCredentials of(HikariDataSource pool) throws SQLException {
        try {
            HikariCredentialsProvider provider = pool.getCredentialsProvider();
            if (provider == null
                    && pool.getClass().getMethod("getCredentials").getDeclaringClass() == HikariConfig.class) {
                return new PoolCredentials(pool.getUsername(), pool.getPassword());
            }
            Credentials credentials = provider == null ? pool.getCredentials() : provider.getCredentials();
            return new PoolCredentials(credentials.getUsername(), credentials.getPassword());
        } catch (Exception e) {
            // A provider in Kotlin can throw a checked exception.
            throw new SQLException("the pool's credentials could not be obtained: " + e, "08001", e);
        }
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "PoolCredentials[user=" + user + "]";
    }
}
