// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.util.ClassUtils;

/**
 * Adds a listener to every JDBC and JPA transaction manager bean, before the manager begins its first transaction. It
 * depends on no bean, so it causes no early initialization.
 */
public final class TransactionTracker implements BeanPostProcessor, PriorityOrdered {

    private static final boolean JPA_PRESENT = isPresent("org.springframework.orm.jpa.JpaTransactionManager")
            && isPresent("jakarta.persistence.EntityManager");

    /** Creates the post-processor. */
    public TransactionTracker() {}

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, TransactionTracker.class.getClassLoader());
    }

    /**
     * Lets the appender join the transactions that a manager begins from now on. Tracking a manager twice is harmless.
     *
     * @param manager a JDBC or JPA transaction manager; any other is ignored
     */
    public static void track(ConfigurableTransactionManager manager) {
        if (manager instanceof DataSourceTransactionManager jdbc) {
            onBegin(manager, begun -> LiveTransaction.begin(jdbc.getDataSource(), begun.isReadOnly(), null));
        } else if (JPA_PRESENT && JpaTransaction.supports(manager)) {
            onBegin(manager, begun -> JpaTransaction.begin(manager, begun.isReadOnly()));
        }
    }

    private static void onBegin(ConfigurableTransactionManager manager, Consumer<TransactionExecution> action) {
        manager.addListener(new TransactionExecutionListener() {
            @Override
            public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
                if (failure == null && transaction.isNewTransaction()) {
                    action.accept(transaction);
                }
            }
        });
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            track(manager);
        }
        return bean;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
