// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.store.Platform;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a transaction open while application code works outside SQL. The server ends a transaction that is idle for half
 * a lease ({@link StoreContext#idleLimit}), which frees the locks of a paused node. A running node restarts that timeout
 * with a ping, four times per timeout. It does not ping while its heartbeat fails, or beyond the transaction's limit.
 *
 * <p>The ping is {@link Connection#isValid}, an empty query. It takes no snapshot, leaves cursors and savepoints alone, and
 * succeeds in an aborted transaction. The driver runs one exchange at a time, so a ping waits for the application's
 * statement or COPY. It therefore runs on its own thread, and not on the timer's.
 */
public final class TransactionKeepAlive implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionKeepAlive.class);

    private final StoreContext storeContext;
    private final Platform platform;
    private final Connection connection;
    private final Duration limit;
    private final long begun;

    private Platform.@Nullable Timer timer;
    private @Nullable CompletableFuture<Void> lastPing;
    private boolean closed;
    private volatile boolean failed;

    private TransactionKeepAlive(StoreContext storeContext, Platform platform, Connection connection, Duration limit) {
        this.storeContext = storeContext;
        this.platform = platform;
        this.connection = connection;
        this.limit = limit;
        this.begun = platform.nanoTime();
    }

    /** Keeps the connection's transaction open for {@code limit}. The caller has set its idle timeout. */
    public static TransactionKeepAlive start(
            StoreContext storeContext, Platform platform, Connection connection, Duration limit) {
        TransactionKeepAlive keepAlive = new TransactionKeepAlive(storeContext, platform, connection, limit);
        keepAlive.schedule();
        return keepAlive;
    }

    /** Returns whether a ping found the connection lost. */
    public boolean hasFailed() {
        return failed;
    }

    /** Returns whether the limit has passed, so that the server may have ended the transaction. */
    public boolean isOverdue() {
        return elapsed().compareTo(limit) >= 0;
    }

    private Duration elapsed() {
        return Duration.ofNanos(platform.nanoTime() - begun);
    }

    private synchronized void schedule() {
        Duration idleLimit = storeContext.idleLimit();
        try {
            if (!closed && !failed && elapsed().plus(idleLimit).compareTo(limit) < 0) {
                timer = platform.schedule(idleLimit.dividedBy(4), this::startPing);
            }
        } catch (RejectedExecutionException shutDown) {
            LOG.debug("the store is closed, so the server ends this transaction once it is idle", shutDown);
        }
    }

    private synchronized void startPing() {
        if (!closed) {
            lastPing = CompletableFuture.runAsync(this::ping, platform::execute);
        }
    }

    private void ping() {
        try {
            // MUST pass no timeout: the driver would set it on the socket, and so on a statement of the application.
            failed = !storeContext.isHeartbeatFailing() && !connection.isValid(0);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("the connection cannot be pinged, so the server ends its transaction once it is idle", e);
        }
        schedule();
    }

    /** Waits for a running ping, which must not reach the connection's next user. Aborts a connection that does not answer. */
    @Override
    public void close() {
        CompletableFuture<Void> ping;
        synchronized (this) {
            closed = true;
            ping = lastPing;
            lastPing = null;
            if (timer != null) {
                timer.cancel();
            }
        }
        if (ping != null
                && !ping.isDone()
                && !platform.await(ping, storeContext.settings().leaseLength().toNanos())) {
            try {
                connection.abort(Runnable::run);
            } catch (SQLException e) {
                LOG.debug("a connection that does not answer a ping cannot be aborted", e);
            }
        }
    }
}
