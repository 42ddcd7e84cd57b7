// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Fanout;
import dev.fanout.Subscription;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.PropertyResolver;

/** Subscribes the {@link FanoutSubscriber} methods while the application context runs. */
public final class SubscriberBeans implements SmartInitializingSingleton, SmartLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriberBeans.class);

    private final Fanout<?> fanout;
    private final ConfigurableListableBeanFactory factory;
    private final PropertyResolver properties;
    private final Duration shutdownTimeout;
    private final List<SubscriberMethod> methods = new ArrayList<>();
    private final List<Subscription> subscriptions = new ArrayList<>();
    private volatile boolean running;

    /**
     * Creates the lifecycle.
     *
     * @param fanout the engine
     * @param factory the application's beans
     * @param properties resolves placeholders
     * @param shutdownTimeout how long running calls may take at a stop
     */
    public SubscriberBeans(
            Fanout<?> fanout,
            ConfigurableListableBeanFactory factory,
            PropertyResolver properties,
            Duration shutdownTimeout) {
        this.fanout = fanout;
        this.factory = factory;
        this.properties = properties;
        this.shutdownTimeout = shutdownTimeout;
    }

    @Override
    public synchronized void afterSingletonsInstantiated() {
        for (HandlerBean bean : HandlerBean.all(factory, properties)) {
            annotated(bean.type()).forEach(method -> methods.add(new SubscriberMethod(fanout, bean, method)));
        }
    }

    private static List<Method> annotated(Class<?> type) {
        if (type.getName().startsWith("org.springframework.")) {
            return List.of();
        }
        try {
            return HandlerMethods.annotated(type, FanoutSubscriber.class);
        } catch (IllegalStateException | LinkageError unreadable) {
            return List.of(); // a library's bean whose signatures name an absent optional dependency
        }
    }

    @Override
    public synchronized void start() {
        running = true;
        try {
            methods.forEach(method -> subscriptions.add(method.start()));
        } catch (RuntimeException refused) {
            stop();
            throw refused;
        }
    }

    @Override
    public synchronized void stop() {
        running = false;
        long begun = System.nanoTime();
        for (int i = 0; i < subscriptions.size(); i++) {
            if (!subscriptions.get(i).stop(shutdownTimeout.minusNanos(System.nanoTime() - begun))) {
                LOG.warn("{} did not return within fanout.shutdown-timeout, and was interrupted", methods.get(i));
            }
        }
        subscriptions.clear();
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return FanoutLifecycle.PHASE;
    }
}
