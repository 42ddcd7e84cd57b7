// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Fanout;
import dev.fanout.Subscription;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    private final HandlerShutdown shutdown;
    private final List<SubscriberMethod> methods = new ArrayList<>();
    private final List<Subscription> subscriptions = new ArrayList<>();
    private volatile boolean running;

    /**
     * Creates the lifecycle.
     *
     * @param fanout the engine
     * @param factory the application's beans
     * @param properties resolves placeholders
     * @param shutdown waits for the running calls after a stop
     */
    public SubscriberBeans(
            Fanout<?> fanout,
            ConfigurableListableBeanFactory factory,
            PropertyResolver properties,
            HandlerShutdown shutdown) {
        this.fanout = fanout;
        this.factory = factory;
        this.properties = properties;
        this.shutdown = shutdown;
    }

    @Override
    public synchronized void afterSingletonsInstantiated() {
        for (DeclaredBean bean : DeclaredBean.all(factory, properties)) {
            EventRoutes.annotated(bean, FanoutSubscriber.class)
                    .forEach(method -> methods.add(new SubscriberMethod(
                            fanout,
                            bean,
                            method,
                            factory.getBean(HandlerRegistry.class).streamOf(bean, method))));
        }
    }

    synchronized List<DeclaredBean> beans() {
        return methods.stream().map(SubscriberMethod::bean).toList();
    }

    @Override
    public synchronized void start() {
        running = true;
        try {
            methods.forEach(method -> subscriptions.add(method.start()));
        } catch (RuntimeException refused) {
            stop();
            shutdown.awaitCalls();
            throw refused;
        }
    }

    @Override
    public synchronized void stop() {
        running = false;
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (int i = 0; i < subscriptions.size(); i++) {
            SubscriberMethod method = methods.get(i);
            Subscription subscription = subscriptions.get(i);
            calls.add(method.stop());
            shutdown.awaitLater(timeout -> {
                if (!subscription.stop(timeout)) {
                    LOG.warn("{} did not return within fanout.shutdown-timeout, and was interrupted", method);
                }
            });
        }
        subscriptions.clear();
        factory.getBeansOfType(FanoutLifecycle.class, false, false)
                .values()
                .forEach(engine ->
                        engine.deliverDuring(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))));
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return FanoutLifecycle.PHASE + 1;
    }
}
