// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.AppendRefusedException;
import dev.fanout.Outcome;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.consumer.ItemCall;
import dev.fanout.jdbc.internal.ThreadTransaction;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import java.lang.ScopedValue.CallableOp;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/** Acknowledges the jobs of one consumer or schedule in the transactions of their methods. Thread-safe. */
public final class JobTransaction {

    private static final Logger LOG = LoggerFactory.getLogger(JobTransaction.class);
    private static final ScopedValue<JobTransaction> CURRENT = ScopedValue.newInstance();

    private final SingletonSupplier<Optional<DataSource>> dataSource;
    private final Set<Method> reported = ConcurrentHashMap.newKeySet();

    public JobTransaction(ListableBeanFactory beans) {
        this.dataSource = SingletonSupplier.of(() -> DataSourceSelection.isDetermined(beans)
                ? Optional.of(TransactionalEventAppender.transactionKey(DataSourceSelection.select(beans)))
                : Optional.empty());
    }

    public <R> R run(CallableOp<R, Exception> job) throws Exception {
        return ScopedValue.where(CURRENT, this).call(job);
    }

    /** Returns the advice for the thread's job, which MUST run inside that of the transaction. Any thread may run it. */
    public static Optional<MethodInterceptor> advice() {
        JobTransaction jobs = CURRENT.isBound() ? CURRENT.get() : null;
        return jobs == null
                ? Optional.empty()
                : ItemCall.current().map(call -> invocation -> jobs.invoke(call, invocation));
    }

    private @Nullable Object invoke(ItemCall call, MethodInvocation invocation) throws Throwable {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()) {
            return invocation.proceed();
        }
        Method method = invocation.getMethod();
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            atLeastOnce(method, "its transaction is read-only");
            return invocation.proceed();
        }
        call.transactionBegan();
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                call.transactionEnded(status == STATUS_COMMITTED);
            }
        });
        // With chained managers, another database would commit after the acknowledgement.
        LiveTransaction live = ThreadTransaction.open().size() > 1
                ? null
                : dataSource.obtain().map(LiveTransaction::current).orElse(null);
        if (live == null) {
            atLeastOnce(method, "its transaction manager does not manage only fanout's DataSource");
            return invocation.proceed();
        }
        Object result;
        try {
            result = invocation.proceed();
        } catch (Exception failure) {
            // Spring would commit after an InterruptedException.
            throw CallThread.hasNoticed() ? new IllegalStateException("the job was interrupted", failure) : failure;
        }
        if (method.getReturnType() == void.class || (result instanceof Outcome outcome && outcome.acknowledged())) {
            live.lastBeforeCommit(connection -> {
                try {
                    call.acknowledge(connection);
                } catch (AppendRefusedException unsuitable) {
                    atLeastOnce(method, String.valueOf(unsuitable.getMessage()));
                }
            });
        }
        return result;
    }

    private void atLeastOnce(Method method, String reason) {
        if (reported.add(method)) {
            LOG.info(
                    "{}.{} runs at least once, not exactly once: {}",
                    method.getDeclaringClass().getName(),
                    method.getName(),
                    reason);
        }
    }
}
