// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.dao.InvalidDataAccessApiUsageException;

/** Refuses a {@link FanoutEvent} that nothing appends. Warns once of each other class that only handlers take. Thread-safe. */
public final class UnstoredEventListener implements ApplicationListener<PayloadApplicationEvent<?>> {

    private static final Logger LOG = LoggerFactory.getLogger(UnstoredEventListener.class);

    /** Only a listener for all events accepts this type. */
    private static final ResolvableType UNRELATED =
            ResolvableType.forClassWithGenerics(PayloadApplicationEvent.class, Void.class);

    private final Set<Class<?>> checked = ConcurrentHashMap.newKeySet();

    @Override
    public boolean supportsAsyncExecution() {
        return false; // the publisher must get the exception
    }

    @Override
    public void onApplicationEvent(PayloadApplicationEvent<?> event) {
        Class<?> type = event.getPayload().getClass();
        if (!(event.getSource() instanceof AbstractApplicationContext context) || checked.contains(type)) {
            return;
        }
        if (EventClasses.typeOf(type) != null) {
            var listener = PublishedEventListener.class;
            if (BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, listener, true, false).length == 0) {
                throw new InvalidDataAccessApiUsageException(type.getName() + " is not stored: fanout has no DataSource"
                        + ". Define one, mark one of several with @FanoutDataSource, or set fanout.enabled=false");
            }
            checked.add(type);
        } else if (context.isActive()
                && context.isRunning() // before that, the @EventListener methods may not be registered
                && checked.add(type)
                && context.getBeanProvider(HandlerRegistry.class).stream().anyMatch(registry -> registry.takes(type))
                && !hasListener(context, event)) {
            LOG.warn(
                    "{} was published, but is not stored, so its handlers do not receive it. Add @FanoutEvent to the class, or append it with EventAppender",
                    type.getName());
        }
    }

    /** Another listener may append the event, or be the only one that it is meant for. */
    private static boolean hasListener(AbstractApplicationContext context, PayloadApplicationEvent<?> event) {
        return context.getApplicationListeners().stream()
                .map(GenericApplicationListenerAdapter::new)
                .anyMatch(listener -> listener.supportsEventType(ResolvableType.forInstance(event))
                        && !listener.supportsEventType(UNRELATED));
    }
}
