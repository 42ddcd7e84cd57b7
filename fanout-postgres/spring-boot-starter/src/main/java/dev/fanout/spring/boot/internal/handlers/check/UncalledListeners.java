// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.internal.call.FanoutThread;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.PropertyResolver;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Warns, once per event type, if a handler without a transaction publishes an event that has a transactional listener. Spring skips
 * that listener silently. Thread-safe.
 */
public final class UncalledListeners implements ApplicationListener<ApplicationEvent> {

    private static final Logger LOG = LoggerFactory.getLogger(UncalledListeners.class);

    private final ConfigurableListableBeanFactory factory;
    private final PropertyResolver properties;
    private final Set<ResolvableType> checked = ConcurrentHashMap.newKeySet();

    /**
     * Creates the listener.
     *
     * @param factory the application's beans
     * @param properties resolves placeholders
     */
    public UncalledListeners(ConfigurableListableBeanFactory factory, PropertyResolver properties) {
        this.factory = factory;
        this.properties = properties;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (!FanoutThread.isCurrent() || TransactionSynchronizationManager.isActualTransactionActive()) {
            return;
        }
        ResolvableType type = ResolvableType.forInstance(event);
        if (checked.add(type)) {
            for (DeclaredBean bean : DeclaredBean.all(factory, properties)) {
                EventRoutes.annotated(bean, TransactionalEventListener.class)
                        .forEach(method -> check(bean, method, type));
            }
        }
    }

    private static void check(DeclaredBean bean, Method method, ResolvableType event) {
        TransactionalEventListener listener = Objects.requireNonNull(
                AnnotatedElementUtils.findMergedAnnotation(method, TransactionalEventListener.class));
        if (!listener.fallbackExecution()
                && new ApplicationListenerMethodAdapter(bean.name(), bean.type(), method).supportsEventType(event)) {
            LOG.warn(
                    "{}, method {} is not called, because a fanout handler published its event without a transaction. Add @Transactional to that handler",
                    bean,
                    DeclaredBean.signature(method));
        }
    }
}
