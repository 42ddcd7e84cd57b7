// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.postgres.DeliveryInterceptor;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs each delivery in the application's own transaction manager, on the delivery's connection.
 *
 * <p>The manager begins and commits a real new transaction. Propagation, synchronizations, transaction listeners and Hibernate's
 * flush and caches therefore behave as in any {@code @Transactional} method. The manager's commit writes the checkpoint.
 */
public final class SpringDeliveryInterceptor implements DeliveryInterceptor {

    static final String TRANSACTION_NAME = "fanout.delivery";

    private static final ScopedValue<Runnable> FLUSH = ScopedValue.newInstance();

    private final ListableBeanFactory beans;
    private final DataSource dataSource;
    private volatile @Nullable ConnectionBinder binder;

    /**
     * Creates the interceptor. It looks up the transaction manager on first use, which avoids bean cycles.
     *
     * @param beans the application's beans
     * @param dataSource the store's data source
     */
    public SpringDeliveryInterceptor(ListableBeanFactory beans, DataSource dataSource) {
        this.beans = beans;
        this.dataSource = dataSource;
    }

    @Override
    public void check(List<String> projections) {
        binder = new TransactionManagers(beans, dataSource, projections).binder();
    }

    @Override
    public void intercept(Connection connection, Work work) throws Exception {
        ConnectionBinder known = binder;
        if (known == null) {
            known = new TransactionManagers(beans, dataSource, List.of()).binder();
            binder = known;
        }
        PlatformTransactionManager manager = known.manager();
        Object managed =
                TransactionManagers.resourceKey(Objects.requireNonNull(TransactionManagers.dataSourceOf(manager)));
        ConnectionBinder.Binding target = bindRoutingTarget(managed, connection);
        try (target;
                ConnectionBinder.Binding binding = known.bind(connection)) {
            DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
            definition.setName(TRANSACTION_NAME);
            TransactionStatus status = manager.getTransaction(definition);
            try {
                requireAdopted(managed, connection, status);
                binding.afterBegin();
                Runnable flush = () -> {
                    refuseRollbackOnly(status);
                    binding.flush();
                };
                Runnable afterEvent = () -> {
                    refuseRollbackOnly(status);
                    binding.afterEvent();
                };
                ScopedValue.where(FLUSH, flush).call(() -> {
                    work.run(afterEvent);
                    return null;
                });
                refuseRollbackOnly(status);
                TransactionSynchronizationManager.registerSynchronization(new RollbackOnlyGuard(status));
            } catch (Throwable e) {
                manager.rollback(status);
                throw e;
            }
            manager.commit(status);
        } finally {
            RollbackCause.clear();
        }
    }

    @Override
    public boolean hasCommitCallbacks() {
        return Objects.requireNonNull(binder).hasCallbacks();
    }

    /**
     * Flushes the thread's delivery after a successful call, and returns the outcome. JPA's auditing needs the context from
     * the event's headers, which ends before the flush between events.
     */
    public static Outcome flushAfter(Event event, Outcome outcome) {
        if (FLUSH.isBound()
                && outcome != null
                && outcome.acknowledged()
                && !event.headers().isEmpty()) {
            FLUSH.get().run();
        }
        return outcome;
    }

    /** If the manager's data source only routes to fanout's, a {@code JdbcTemplate} on fanout's must join too. */
    private ConnectionBinder.Binding bindRoutingTarget(Object managed, Connection connection) {
        Object own = TransactionManagers.resourceKey(dataSource);
        if (own.equals(managed)) {
            return () -> {};
        }
        TransactionSynchronizationManager.bindResource(own, new ConnectionHolder(connection));
        return () -> TransactionSynchronizationManager.unbindResourceIfPossible(own);
    }

    /** A customized manager might take a connection from the pool. Its writes would then commit without the checkpoint. */
    private static void requireAdopted(Object managed, Connection connection, TransactionStatus status) {
        Object bound = TransactionSynchronizationManager.getResource(managed);
        if (!status.isNewTransaction()
                || !(bound instanceof ConnectionHolder holder)
                || !connection.equals(holder.getConnection())) {
            throw new IllegalTransactionStateException("the transaction manager did not begin its transaction on the"
                    + " delivery's connection: use a standard JdbcTransactionManager or JpaTransactionManager");
        }
    }

    private static void refuseRollbackOnly(TransactionStatus status) {
        if (status.isRollbackOnly()) {
            throw RollbackCause.failure();
        }
    }

    /** Runs last. The JDBC manager would commit a transaction that a before-commit callback marked rollback-only. */
    record RollbackOnlyGuard(TransactionStatus status) implements TransactionSynchronization {

        @Override
        public void beforeCommit(boolean readOnly) {
            refuseRollbackOnly(status);
        }
    }
}
