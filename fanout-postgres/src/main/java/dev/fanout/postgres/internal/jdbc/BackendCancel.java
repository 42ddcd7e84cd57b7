// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.call.FanoutThread;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.QueryExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels the statement of a backend whose client has timed out.
 *
 * <p>On a network timeout the driver only closes its socket. A backend that waits for a lock or for a synchronous standby
 * does not notice that, so every retry would leave one more backend behind until {@code max_connections} is reached. Neither
 * {@code statement_timeout} nor {@code client_connection_check_interval} ends the wait for a standby, but a cancel request does.
 *
 * <p>The request is sent only after the timeout. A cancelled wait for a standby reports success, and the caller must not
 * mistake that for a replicated commit: it has already received an exception saying that the outcome is unknown.
 */
public final class BackendCancel {

    private static final Logger LOG = LoggerFactory.getLogger(BackendCancel.class);

    private volatile @Nullable QueryExecutor executor;

    /** Must be created while the connection is open, because a closed connection cannot be unwrapped. */
    BackendCancel(Connection connection) {
        this.executor = executorOf(connection);
    }

    private static @Nullable QueryExecutor executorOf(Connection connection) {
        try {
            return connection.isWrapperFor(BaseConnection.class)
                    ? connection.unwrap(BaseConnection.class).getQueryExecutor()
                    : null;
        } catch (SQLException | RuntimeException e) {
            LOG.debug("the connection cannot be unwrapped, so its statements cannot be cancelled", e);
            return null;
        }
    }

    /** Prevents any later cancel request. */
    public void disarm() {
        executor = null;
    }

    /** Cancels the running statement, which MUST NOT be a commit. Does nothing if a wrapper hides the driver. */
    public void cancel() {
        QueryExecutor target = executor;
        if (target != null) {
            send(target);
        }
    }

    /** Sends a cancel request if the driver has closed the connection after a timeout or an I/O error. Does not block. */
    void cancelIfClosed() {
        QueryExecutor target = executor;
        if (target != null && target.isClosed()) {
            // If the network is down, the request blocks for the driver's cancelSignalTimeout.
            Thread sender = FanoutThread.withoutThreadLocals(() -> send(target), "fanout-cancel");
            sender.setDaemon(true);
            sender.start();
        }
    }

    private static void send(QueryExecutor target) {
        try {
            target.sendQueryCancel();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("the cancel request for a timed-out statement failed", e);
        }
    }
}
