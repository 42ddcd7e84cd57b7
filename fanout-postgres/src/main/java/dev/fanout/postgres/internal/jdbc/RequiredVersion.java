// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import dev.fanout.jdbc.internal.NoCloseConnectionProxy;
import dev.fanout.spi.internal.FanoutThread;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the schema's required version, so that a release that would silently stop a feature in use refuses to start.
 * Thread-safe.
 *
 * <p>The stored data decides which features are in use, which also covers data from releases that never raised the
 * version. The store checks when it opens, after it writes such data, and when its node sees a node join or leave. A
 * check never fails its caller, and never runs in the application's transaction, where its lock would block other
 * transactions until the commit.
 *
 * <p>If a process dies between a feature's first write and the check, the version stays too low until the next start, or
 * until a node joins or leaves. No problem reports that, so an operator should restart the new release before a rollback.
 */
public final class RequiredVersion {

    private static final Logger LOG = LoggerFactory.getLogger(RequiredVersion.class);
    private static final Duration TIMER_CHECK_INTERVAL = Duration.ofSeconds(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final StoreContext context;
    private final DataSource pool;
    private final PipelinedTransactions transactions;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean failed;
    private volatile boolean timersCovered;
    private volatile boolean checkOnClose;
    private volatile @Nullable Thread timerCheck;
    private long timerCheckStartedAt;

    RequiredVersion(StoreContext context, DataSource pool, PooledConnectionRunner connectionRunner) {
        this.context = context;
        this.pool = pool;
        this.transactions = new PipelinedTransactions(connectionRunner);
    }

    /** Raises the version for the features in use, unless a node of an earlier release is registered. Borrows a connection. */
    public void raise() {
        boolean scheduled = timerCheck != null;
        failed = false;
        try {
            if (require(scheduled) && scheduled) {
                timersCovered = true;
            }
        } catch (FanoutException e) {
            String cause = FanoutException.oneLine(e.getMessage());
            if (!(e.getCause() instanceof SQLException sql && SqlFailures.forbidden(sql))) {
                failed = true;
                LOG.debug("the required version was not checked: {}", cause);
            } else if (!warned.getAndSet(true)) {
                LOG.warn("This process cannot prevent an unsafe rollback ({}). Grant it the appender role", cause);
            }
        }
    }

    /** Returns whether the last check failed and should be repeated. */
    public boolean hasFailed() {
        return failed;
    }

    /**
     * Raises the version on another thread, because the caller holds a connection and must not wait for a second one. If the
     * data source has only the caller's connection, {@link #close} raises it instead.
     */
    public void timerScheduled(Connection tx) throws SQLException {
        if (!timersCovered && !checkOnClose) {
            startTimerCheck(tx, physical(tx));
        }
    }

    private synchronized void startTimerCheck(Connection tx, Connection physical) {
        Thread last = timerCheck;
        long now = System.nanoTime();
        if (last == null || (!last.isAlive() && now - timerCheckStartedAt > TIMER_CHECK_INTERVAL.toNanos())) {
            // Inherits no thread-local values, because a routing data source chooses the database by them.
            Thread thread =
                    FanoutThread.withoutThreadLocals(() -> raiseUnlessShared(tx, physical), "fanout-required-version");
            thread.setDaemon(true);
            timerCheck = thread;
            timerCheckStartedAt = now;
            thread.start();
        }
    }

    /** A check on a connection that the application still uses would commit a part of its next transaction. */
    @SuppressWarnings("ReferenceEquality")
    private void raiseUnlessShared(Connection tx, Connection physical) {
        try (Connection borrowed = pool.getConnection()) {
            checkOnClose = physical(borrowed) == physical && !tx.isClosed();
        } catch (SQLException | RuntimeException e) {
            failed = true;
            LOG.debug("the required version was not checked: {}", FanoutException.oneLine(e.getMessage()));
            return;
        }
        if (!checkOnClose) {
            raise();
        }
    }

    private static Connection physical(Connection connection) throws SQLException {
        return connection.isWrapperFor(BaseConnection.class)
                ? connection.unwrap(BaseConnection.class)
                : NoCloseConnectionProxy.target(connection);
    }

    private boolean require(boolean scheduled) {
        return transactions.run("raising the required version", (connection, opening, openingResults) -> {
            String sql = context.statements()
                    .chain(
                            opening,
                            "queue/commit-locally",
                            "cluster/limit-lock-wait",
                            "jdbc/require-version",
                            "jdbc/drop-needless-rollback-warning");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement).add(context.idleTimeout()).add(scheduled);
                return MultiResults.of(statement)
                        .skip(openingResults + 2)
                        .all(row -> row.getBoolean(1))
                        .contains(true);
            }
        });
    }

    /** Lets a running check finish, for a process that schedules a timer and exits. */
    public void close() {
        Thread thread = timerCheck;
        if (thread != null) {
            try {
                thread.join(CLOSE_TIMEOUT.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            thread.interrupt();
        }
        if (checkOnClose) {
            checkOnClose = false;
            raise();
        }
    }
}
