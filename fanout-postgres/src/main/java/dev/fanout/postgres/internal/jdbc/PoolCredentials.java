// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The user and password with which a HikariCP pool would open its next connection. They are read again for every
 * connection, because passwords rotate and tokens expire.
 *
 * <p>The application chooses the HikariCP version, so methods that older versions lack are called by reflection.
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
            Method getProvider = find(HikariConfig.class, "getCredentialsProvider");
            Object provider = getProvider == null ? null : getProvider.invoke(pool);
            if (getProvider != null && provider != null) {
                return read(getProvider.getReturnType().getMethod("getCredentials"), provider);
            }
            Method getCredentials = find(pool.getClass(), "getCredentials");
            Method inherited = find(HikariConfig.class, "getCredentials");
            if (inherited != null && !inherited.equals(getCredentials)) {
                // Called through the public base class, because the subclass may be inaccessible.
                return read(inherited, pool);
            }
            return new PoolCredentials(pool.getUsername(), pool.getPassword());
        } catch (ReflectiveOperationException e) {
            Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
            throw new SQLException("the pool's credentials could not be obtained: " + cause, "08001", cause);
        }
    }

    private static PoolCredentials read(Method getCredentials, Object source) throws ReflectiveOperationException {
        Object credentials = getCredentials.invoke(source);
        Class<?> type = getCredentials.getReturnType();
        String user = (String) type.getMethod("getUsername").invoke(credentials);
        String password = (String) type.getMethod("getPassword").invoke(credentials);
        return new PoolCredentials(user, password);
    }

    private static @Nullable Method find(Class<?> type, String name) {
        try {
            return type.getMethod(name);
        } catch (NoSuchMethodException olderVersion) {
            return null;
        }
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "PoolCredentials[user=" + user + "]";
    }
}
