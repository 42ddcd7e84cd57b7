// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection outside the pool, for statements that must run even when the application has exhausted the pool. It is
 * opened on first use and reopened after a failure. Callers take turns. Safe for use by many threads.
 */
public final class DedicatedConnection implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DedicatedConnection.class);

    private final DirectConnections source;
    private final String purpose;
    private final Duration timeout;
    private final ReentrantLock inUse = new ReentrantLock();
    private volatile boolean closed;
    private volatile @Nullable Connection current;

    public DedicatedConnection(DirectConnections source, String purpose, Duration timeout) {
        this.source = source;
        this.purpose = purpose;
        this.timeout = timeout;
    }

    /** Runs a step, which must be idempotent: if it fails on a connection opened earlier, it runs again on a new one. */
    public <R> R run(String what, PooledConnectionRunner.Step<R, RuntimeException> step) {
        inUse.lock();
        try {
            Connection known = current;
            if (known != null) {
                try {
                    return runOn(known, step);
                } catch (SQLException e) {
                    LOG.debug("a dedicated connection failed and is reopened. purpose={}", purpose, e);
                }
            }
            return runOn(open(), step);
        } catch (SQLException e) {
            throw SqlFailures.of(what, e);
        } finally {
            inUse.unlock();
        }
    }

    /** Opens the connection if necessary, and returns whether it is open. */
    public boolean tryOpen() {
        if (!source.available() || closed) {
            return false;
        }
        inUse.lock();
        try {
            if (current == null) {
                open();
            }
            return true;
        } catch (FanoutException e) {
            LOG.debug("a dedicated connection cannot be opened. purpose={}", purpose, e);
            return false;
        } finally {
            inUse.unlock();
        }
    }

    private Connection open() {
        Connection opened = source.open(purpose, timeout).orElseThrow();
        current = opened;
        if (closed) {
            discard();
        }
        return opened;
    }

    private <R> R runOn(Connection connection, PooledConnectionRunner.Step<R, RuntimeException> step)
            throws SQLException {
        BackendCancel cancel = new BackendCancel(connection);
        try {
            return step.on(connection);
        } catch (SQLException | RuntimeException e) {
            cancel.cancelIfClosed();
            discard();
            throw e;
        }
    }

    private void discard() {
        Connection connection = current;
        current = null;
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException e) {
            LOG.debug("a dedicated connection cannot be closed. purpose={}", purpose, e);
        }
    }

    /** Closes the connection without waiting. A step that is running fails. */
    @Override
    public void close() {
        closed = true;
        if (inUse.tryLock()) {
            try {
                discard();
            } finally {
                inUse.unlock();
            }
        } else {
            abort();
        }
    }

    private void abort() {
        Connection connection = current;
        try {
            if (connection != null) {
                connection.abort(Runnable::run);
            }
        } catch (SQLException e) {
            LOG.debug("a dedicated connection cannot be aborted. purpose={}", purpose, e);
        }
    }
}
