// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.internal.LogicalConnectionManagedImpl;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a waiting request from holding a connection that the awaited handler needs. Spring configures Hibernate to hold a session's
 * connection until the session closes, which under open-in-view is the end of the request.
 */
public final class IdleSessions {

    private static final String ADVISORY_LOCKS =
            "select from pg_locks where pid = pg_backend_pid() and locktype = 'advisory'";

    private IdleSessions() {}

    /** Returns the idle connections of this thread's sessions to the pool. A session takes another when it needs one. */
    public static void releaseConnections() {
        // Still true in the callbacks after a commit, when Spring has yet to reset the connection's isolation level.
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            return;
        }
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof EntityManagerHolder holder) {
                release(holder.getEntityManager());
            }
        }
    }

    private static void release(EntityManager manager) {
        if (manager.isOpen() && manager.getDelegate() instanceof SessionImplementor session) {
            LogicalConnectionImplementor connection =
                    session.getJdbcCoordinator().getLogicalConnection();
            // A session that was given its connection could not take another. An open result is a registered resource.
            if (connection instanceof LogicalConnectionManagedImpl
                    && !session.isTransactionInProgress()
                    && !connection.getResourceRegistry().hasRegisteredResources()
                    && connection.isPhysicallyConnected()
                    && !mayHoldLock(connection.getPhysicalConnection())) {
                connection.manualDisconnect();
            }
        }
    }

    /** The pool would hand a session's advisory lock to the next borrower. */
    private static boolean mayHoldLock(Connection connection) {
        try {
            if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
                return false;
            }
            try (PreparedStatement locks = connection.prepareStatement(ADVISORY_LOCKS);
                    ResultSet rows = locks.executeQuery()) {
                return rows.next();
            }
        } catch (SQLException unknown) {
            // The request's own next statement reports a broken connection.
            return true;
        }
    }
}
