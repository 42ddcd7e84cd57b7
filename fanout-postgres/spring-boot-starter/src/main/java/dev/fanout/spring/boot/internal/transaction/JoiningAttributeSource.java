// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import java.lang.reflect.Method;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes the proxy of a {@code REQUIRES_NEW} handler join the delivery's transaction, which is already new for each event.
 * A second transaction would commit without the handler's position. Every other call keeps its declared attributes.
 * If a handler has retry advice, it also lets {@link RollbackCause} see the exceptions of transactional methods.
 */
public final class JoiningAttributeSource implements TransactionAttributeSource {

    private static final ScopedValue<Method> HANDLER = ScopedValue.newInstance();

    private final TransactionAttributeSource declared;
    private volatile boolean recordsFailures;

    private JoiningAttributeSource(TransactionAttributeSource declared) {
        this.declared = declared;
    }

    /**
     * Wraps the attribute source of each transaction interceptor, unless it is already wrapped.
     *
     * @param beans the application's beans
     * @param recordFailures whether to start recording the exceptions of transactional methods in deliveries
     */
    public static void install(ListableBeanFactory beans, boolean recordFailures) {
        for (TransactionAspectSupport advice : beans.getBeanProvider(TransactionAspectSupport.class)) {
            TransactionAttributeSource source = advice.getTransactionAttributeSource();
            if (source != null && !(source instanceof JoiningAttributeSource)) {
                advice.setTransactionAttributeSource(new JoiningAttributeSource(source));
            }
            if (recordFailures && advice.getTransactionAttributeSource() instanceof JoiningAttributeSource joining) {
                joining.recordsFailures = true;
            }
        }
    }

    /**
     * Calls a handler in the current transaction.
     *
     * @param <V> the type of the result
     * @param handler the method that joins, also if retry advice calls it again
     * @param call calls that method through the bean's proxy
     * @return the call's result
     * @throws Exception if the call throws
     */
    public static <V> V join(Method handler, Callable<V> call) throws Exception {
        return ScopedValue.where(HANDLER, handler).call(call::call);
    }

    @Override
    public @Nullable TransactionAttribute getTransactionAttribute(Method method, @Nullable Class<?> type) {
        TransactionAttribute attribute = declared.getTransactionAttribute(method, type);
        attribute = recordsFailures ? RollbackCause.observe(attribute) : attribute;
        if (attribute == null || !HANDLER.isBound() || Advice.isRunning()) {
            return attribute;
        }
        Method handler = HANDLER.get();
        if ((type != null && !handler.getDeclaringClass().isAssignableFrom(type))
                || !AopUtils.getMostSpecificMethod(method, type)
                        .equals(AopUtils.getMostSpecificMethod(handler, type))) {
            return attribute;
        }
        if (attribute.getTimeout() != TransactionDefinition.TIMEOUT_DEFAULT) {
            applyTimeout(attribute.getTimeout());
        }
        return new DelegatingTransactionAttribute(attribute) {
            private static final long serialVersionUID = 1L;

            @Override
            public int getPropagationBehavior() {
                return PROPAGATION_MANDATORY;
            }
        };
    }

    /** Spring ignores the timeout of a method that joins a transaction. */
    private static void applyTimeout(int seconds) {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof ResourceHolderSupport holder) {
                holder.setTimeoutInSeconds(seconds);
            }
            if (HibernateTenancy.PRESENT) {
                HibernateBinder.applyTimeout(resource, seconds);
            }
        }
    }

    /** Detects a call from inside a transactional method, such as the handler itself. Spring tells only a subclass. */
    private abstract static class Advice extends TransactionAspectSupport {

        static boolean isRunning() {
            return currentTransactionInfo() != null;
        }
    }
}
