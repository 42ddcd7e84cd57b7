// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.internal.bridge.WaitHook;
import dev.fanout.jdbc.internal.SqlFiles;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.internal.LogicalConnectionManagedImpl;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Keeps a waiting request from holding a connection that the awaited handler needs. Spring configures Hibernate to hold a session's
 * connection until the session closes, which under open-in-view is the end of the request.
 *
 * <p>A connection with session state stays with its request, which would otherwise continue with another request's tenant. The
 * number of requests that wait with a connection is limited instead.
 */
public final class IdleSessions implements WaitHook {

    private static final Logger LOG = LoggerFactory.getLogger(IdleSessions.class);
    private static final String HAS_STATE =
            SqlFiles.read(IdleSessions.class, "/dev/fanout/spring/boot/sql/has-session-state.sql");

    /** For the relay, the handler and the waits' queries. A pool of fewer than six reserves half of its connections. */
    private static final int RESERVED_CONNECTIONS = 3;

    /** Only HikariCP reveals its size. This is the smallest default of the other pools that Spring Boot supports. */
    private static final int ASSUMED_POOL_SIZE = 8;

    /** Bound during a counted wait, because a wait for a document contains another. */
    private static final ScopedValue<Boolean> COUNTED = ScopedValue.newInstance();

    private final SingletonSupplier<DataSource> pool;
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicBoolean warned = new AtomicBoolean();

    public IdleSessions(ListableBeanFactory beans) {
        this.pool = SingletonSupplier.of(
                () -> DataSourceSelection.isDetermined(beans) ? DataSourceSelection.select(beans) : null);
    }

    @Override
    public void run() {
        var _ = releaseConnections();
    }

    @Override
    public <R> R awaitDelivery(Supplier<R> waiting, Supplier<R> refused) {
        if (COUNTED.isBound() || releaseConnections()) {
            return waiting.get();
        }
        DataSource source = pool.get();
        int size = source == null
                ? ASSUMED_POOL_SIZE
                : DirectConnections.sizeOf(source).orElse(ASSUMED_POOL_SIZE);
        int limit = Math.max(size / 2, size - RESERVED_CONNECTIONS);
        if (holders.getAndUpdate(count -> count < limit ? count + 1 : count) >= limit) {
            if (!warned.getAndSet(true)) {
                LOG.warn(
                        "A wait ends early, because {} waiting requests hold connections and the handlers need the rest."
                                + " Nothing is lost. Under open-in-view, a request keeps its connection if it may have"
                                + " session state, as with row security. Enlarge the pool. This is logged once.",
                        limit);
            }
            return refused.get();
        }
        try {
            return ScopedValue.where(COUNTED, true).call(waiting::get);
        } finally {
            holders.decrementAndGet();
        }
    }

    /**
     * Returns the idle connections of this thread's sessions to the pool. A session takes another when it needs one.
     *
     * @return false if a session keeps its connection outside a transaction
     */
    private boolean releaseConnections() {
        // Still true in the callbacks after a commit, when Spring has yet to reset the connection's isolation level.
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            return true;
        }
        boolean released = true;
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof EntityManagerHolder holder) {
                released &= release(holder);
            }
        }
        return released;
    }

    private boolean release(EntityManagerHolder holder) {
        EntityManager manager;
        try {
            manager = holder.getEntityManager();
        } catch (IllegalStateException onlyStateless) {
            // Spring does not reveal the stateless session, which may hold a connection.
            return false;
        }
        if (manager.isOpen() && manager.getDelegate() instanceof SessionImplementor session) {
            LogicalConnectionImplementor connection =
                    session.getJdbcCoordinator().getLogicalConnection();
            // A session that was given its connection could not take another.
            if (connection instanceof LogicalConnectionManagedImpl
                    && !session.isTransactionInProgress()
                    && connection.isPhysicallyConnected()) {
                // An open result is a registered resource.
                if (connection.getResourceRegistry().hasRegisteredResources()
                        || mayHaveState(connection.getPhysicalConnection())) {
                    return false;
                }
                connection.manualDisconnect();
            }
        }
        return true;
    }

    private boolean isPoolsOwn(@Nullable String searchPath) {
        DataSource source = pool.get();
        return searchPath == null || (source != null && DirectConnections.setsSearchPath(source, searchPath));
    }

    private boolean mayHaveState(Connection connection) {
        try {
            if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
                return false;
            }
            boolean beginsTransaction = !connection.getAutoCommit()
                    && connection.isWrapperFor(BaseConnection.class)
                    && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.IDLE;
            try (PreparedStatement query = connection.prepareStatement(HAS_STATE);
                    ResultSet row = query.executeQuery()) {
                return row.next() && (row.getBoolean(1) || !isPoolsOwn(row.getString(2)));
            } finally {
                // The request's next transaction would inherit a snapshot from before the wait.
                if (beginsTransaction) {
                    connection.rollback();
                }
            }
        } catch (SQLException unknown) {
            // The request's own next statement reports a broken connection.
            return true;
        }
    }
}
