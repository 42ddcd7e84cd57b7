// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.spring.boot.internal.FanoutProperties.Publish;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Adds a listener to every JDBC and JPA transaction manager bean, before the manager begins its first transaction. It
 * depends on no bean, so it causes no early initialization.
 */
public final class TransactionTracker implements BeanPostProcessor, EnvironmentAware, PriorityOrdered {

    private static final boolean JPA_PRESENT = isPresent("org.springframework.orm.jpa.JpaTransactionManager")
            && isPresent("jakarta.persistence.EntityManager");

    private static final String TEST_TRANSACTION = "org.springframework.test.context.transaction.TestTransaction";
    private static final @Nullable Method TEST_IS_ACTIVE = isPresent(TEST_TRANSACTION)
            ? ReflectionUtils.findMethod(
                    ClassUtils.resolveClassName(TEST_TRANSACTION, TransactionTracker.class.getClassLoader()),
                    "isActive")
            : null;

    private boolean atCommit;

    /** Creates the post-processor. */
    public TransactionTracker() {}

    @Override
    public void setEnvironment(Environment environment) {
        atCommit = Binder.get(environment).bind("fanout.publish", Publish.class).orElse(Publish.IMMEDIATE)
                == Publish.AT_COMMIT;
    }

    static boolean inTestTransaction() {
        return TEST_IS_ACTIVE != null && Boolean.TRUE.equals(ReflectionUtils.invokeMethod(TEST_IS_ACTIVE, null));
    }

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
            listen(manager, begun -> LiveTransaction.begin(jdbc.getDataSource(), begun.isReadOnly(), null));
        } else if (JPA_PRESENT && JpaTransaction.supports(manager)) {
            listen(manager, begun -> JpaTransaction.begin(manager, begun.isReadOnly()));
        }
    }

    private static void listen(ConfigurableTransactionManager manager, Consumer<TransactionExecution> onBegin) {
        addListener(manager, new TransactionExecutionListener() {
            @Override
            public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
                if (failure == null && transaction.isNewTransaction()) {
                    onBegin.accept(transaction);
                }
            }

            @Override
            public void beforeCommit(TransactionExecution transaction) {
                ifNew(transaction, LiveTransaction::beforeManagerCommits);
            }
        });
    }

    private static void ifNew(TransactionExecution transaction, Consumer<LiveTransaction> action) {
        if (transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
            for (Object synchronization : TransactionSynchronizationManager.getSynchronizations()) {
                if (synchronization instanceof LiveTransaction live) {
                    action.accept(live);
                }
            }
        }
    }

    /** The application may have set an immutable list. */
    private static void addListener(ConfigurableTransactionManager manager, TransactionExecutionListener listener) {
        try {
            manager.addListener(listener);
        } catch (UnsupportedOperationException immutable) {
            manager.setTransactionExecutionListeners(new ArrayList<>(manager.getTransactionExecutionListeners()));
            manager.addListener(listener);
        }
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            track(manager);
            if (atCommit && manager instanceof PlatformTransactionManager) {
                addListener(manager, new AtCommit());
            }
        }
        return bean;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Spring calls a manager's listeners after all synchronizations, and so after every before-commit event listener. */
    private static final class AtCommit implements TransactionExecutionListener {

        private final Map<TransactionExecution, RuntimeException> failures =
                Collections.synchronizedMap(new WeakHashMap<>());

        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            ifNew(transaction, LiveTransaction::deferUntilCommit);
        }

        @Override
        public void beforeCommit(TransactionExecution transaction) {
            ifNew(transaction, live -> live.writeAtCommit(failure -> failures.put(transaction, failure)));
        }

        /** Gives the caller the append's own exception, instead of a {@code JpaSystemException}. */
        @Override
        public void afterRollback(TransactionExecution transaction, @Nullable Throwable rollbackFailure) {
            RuntimeException failure = failures.remove(transaction);
            if (failure != null) {
                throw failure;
            }
        }
    }
}
