// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A transaction of the current thread that has begun and not ended.
 *
 * <p>Spring keeps a transaction's connection bound while the after-commit callbacks run. The connection looks usable
 * there, but no commit follows. This synchronization runs before those callbacks and records the end. It is keyed by the
 * connection's holder, so a suspended transaction is not found until Spring resumes it.
 */
public final class LiveTransaction implements TransactionSynchronization, PriorityOrdered {

    private record Key(ConnectionHolder holder) {}

    private final ConnectionHolder holder;
    private final boolean readOnly;
    private final @Nullable JpaTransaction jpa;
    private @Nullable Runnable onCommit;

    private LiveTransaction(ConnectionHolder holder, boolean readOnly, @Nullable JpaTransaction jpa) {
        this.holder = holder;
        this.readOnly = readOnly;
        this.jpa = jpa;
    }

    /** Records the transaction that a manager has just begun. Without synchronization its end is unknown, so it is ignored. */
    static void begin(@Nullable DataSource dataSource, boolean readOnly, @Nullable JpaTransaction jpa) {
        if (dataSource != null
                && TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder
                && !TransactionSynchronizationManager.hasResource(new Key(holder))) {
            LiveTransaction transaction = new LiveTransaction(holder, readOnly, jpa);
            TransactionSynchronizationManager.registerSynchronization(transaction);
            TransactionSynchronizationManager.bindResource(new Key(holder), transaction);
        }
    }

    /** Returns the thread's live transaction on a data source, or null. */
    static @Nullable LiveTransaction current(DataSource dataSource) {
        return TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder
                        && TransactionSynchronizationManager.getResource(new Key(holder))
                                instanceof LiveTransaction live
                        && (live.jpa == null || live.jpa.isActive())
                ? live
                : null;
    }

    boolean isReadOnly() {
        return readOnly;
    }

    @Nullable
    JpaTransaction jpa() {
        return jpa;
    }

    void onCommit(Runnable action) {
        onCommit = action;
    }

    void setRollbackOnly() {
        holder.setRollbackOnly();
        if (jpa != null) {
            jpa.setRollbackOnly();
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
        TransactionSynchronizationManager.unbindResourceIfPossible(new Key(holder));
        if (onCommit != null) {
            onCommit.run();
        }
    }

    @Override
    public void afterCompletion(int status) {
        TransactionSynchronizationManager.unbindResourceIfPossible(new Key(holder));
    }
}
