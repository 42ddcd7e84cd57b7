// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Work;
import java.sql.Connection;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;

/**
 * Runs a transaction on a new direct connection if the pool is full. Threads that each hold a pooled connection would
 * otherwise wait for each other. The last of them to borrow sees the full pool, so it always ends. Thread-safe.
 */
public final class OverflowTransactions {

    private final Semaphore connections = new Semaphore(2, true);
    private final StoreContext context;
    private final DataSource pool;

    OverflowTransactions(StoreContext context, DataSource pool) {
        this.context = context;
        this.pool = pool;
    }

    /** Runs the work, and commits it unless it throws. */
    public <R> R run(Work<Connection, R> work) throws Exception {
        boolean mayBeFull = DirectConnections.usageOf(pool)
                .map(usage -> usage.state().active() >= usage.state().size())
                .orElse(true);
        if (!mayBeFull || !context.direct().available()) {
            return context.connectionRunner().applicationTransaction("appending", work);
        }
        connections.acquireUninterruptibly();
        try (Connection connection = connect()) {
            context.copyGuard().recheck(connection);
            connection.setAutoCommit(false);
            R result = work.in(connection);
            connection.commit();
            return result;
        } finally {
            connections.release();
        }
    }

    /** The connector allows one attempt at a time. */
    private synchronized Connection connect() {
        return context.direct().open("append", context.settings().leaseLength()).orElseThrow();
    }
}
