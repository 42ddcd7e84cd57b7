// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How long the engine waits for an answer on a connection that it borrowed. A network that is silent, without a reset, would
 * otherwise hold a worker for as long as the pool's own {@code socketTimeout} says, by default for ever.
 *
 * <p>A shorter limit of the application's stays, and whatever there was before is there again afterwards. Setting it costs no
 * round trip. A connection that refuses is used without.
 *
 * <p>The {@link DriverOptions} change at the same points: suspended for the engine's statements, restored for the application's.
 */
public final class NetworkTimeout {

    private static final Logger LOG = LoggerFactory.getLogger(NetworkTimeout.class);

    private final Connection connection;
    private final int limit;
    private final DriverOptions options;
    private @Nullable Integer before;

    NetworkTimeout(Connection connection, Duration limit) throws SQLException {
        this.connection = connection;
        this.options = new DriverOptions(connection);
        this.limit = (int) Math.min(Math.max(1, limit.toMillis()), Integer.MAX_VALUE);
    }

    public DriverOptions options() {
        return options;
    }

    /** From here on, what is sent is the engine's own. */
    public void set() {
        options.suspend();
        limitTo(limit);
    }

    /**
     * From here on, what is sent is the application's, in a call that may take so long: no answer of the call may take longer.
     * Its thread would otherwise wait for ever on a connection that fell silent, which no interrupt ends.
     */
    public void lend(Duration most) {
        options.restore();
        limitTo((int) Math.min(Math.max(1, most.toMillis()), Integer.MAX_VALUE));
    }

    private void limitTo(int millis) {
        try {
            Integer known = before;
            int found = known != null ? known : connection.getNetworkTimeout();
            boolean shorter = found != 0 && found <= millis;
            if (!shorter || known != null) {
                connection.setNetworkTimeout(Runnable::run, shorter ? found : millis);
                before = found;
            }
        } catch (SQLException | RuntimeException | AbstractMethodError refused) {
            LOG.debug("the connection takes no network timeout, so nothing but the pool's bounds an answer", refused);
        }
    }

    /** From here on, what is sent is the application's. A broken connection can't be restored, and need not be. */
    void lift() {
        options.restore();
        Integer found = before;
        if (found != null) {
            before = null;
            try {
                connection.setNetworkTimeout(Runnable::run, found);
            } catch (SQLException | RuntimeException broken) {
                LOG.debug("a connection that is given back is broken", broken);
            }
        }
    }
}
