// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the network timeout of a borrowed connection. Without it, a network that drops packets blocks a worker for the
 * pool's {@code socketTimeout}, which by default is forever.
 *
 * <p>A shorter timeout of the application is kept, and the original value is restored afterwards. Setting the timeout
 * costs no round trip. A connection that rejects it is used without one.
 *
 * <p>The {@link DriverOptionOverrides} change at the same points: suspended for the engine's statements, restored for the
 * application's.
 */
public final class NetworkTimeout {

    private static final Logger LOG = LoggerFactory.getLogger(NetworkTimeout.class);

    private final Connection connection;
    private final int limit;
    private final DriverOptionOverrides options;
    private @Nullable Integer original;

    NetworkTimeout(Connection connection, Duration limit) throws SQLException {
        this.connection = connection;
        this.options = new DriverOptionOverrides(connection);
        this.limit = Math.clamp(limit.toMillis(), 1, Integer.MAX_VALUE);
    }

    public DriverOptionOverrides options() {
        return options;
    }

    /** Returns the engine's timeout in milliseconds. */
    public int engineMillis() {
        return limit;
    }

    /** Applies the engine's timeout and driver options to subsequent statements. */
    public void useForEngine() {
        options.suspend();
        limitTo(limit);
    }

    /** Like {@link #useForEngine()}, with another timeout. */
    void useForEngine(Duration timeout) {
        options.suspend();
        limitTo(Math.toIntExact(timeout.toMillis()));
    }

    /**
     * Prepares the connection for application code that may run for {@code most}, and uses that as the timeout. An
     * interrupt does not end a socket read, so the thread could otherwise block forever.
     */
    public void useForApplication(Duration timeout) {
        options.restore();
        limitTo(Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE));
    }

    private void limitTo(int millis) {
        try {
            Integer known = original;
            int found = known != null ? known : connection.getNetworkTimeout();
            boolean shorter = found != 0 && found <= millis;
            if (!shorter || known != null) {
                connection.setNetworkTimeout(Runnable::run, shorter ? found : millis);
                original = found;
            }
        } catch (SQLException | RuntimeException | AbstractMethodError refused) {
            LOG.debug("the connection rejects a network timeout, so only the pool's timeout applies", refused);
        }
    }

    /** Restores the original timeout and driver options. Ignores a broken connection. */
    void restore() {
        options.restore();
        Integer found = original;
        if (found != null) {
            original = null;
            try {
                connection.setNetworkTimeout(Runnable::run, found);
            } catch (SQLException | RuntimeException broken) {
                LOG.debug("the network timeout of a broken connection cannot be restored", broken);
            }
        }
    }
}
