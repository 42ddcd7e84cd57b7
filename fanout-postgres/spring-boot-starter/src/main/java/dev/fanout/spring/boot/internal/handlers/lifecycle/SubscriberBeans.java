// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.lifecycle;

import dev.fanout.Fanout;
import dev.fanout.Subscription;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.PhasedLifecycle;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.SubscriberMethod;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ConfigurableApplicationContext;

/** Subscribes the {@link FanoutSubscriber} methods while the application context runs. */
public final class SubscriberBeans extends PhasedLifecycle implements SmartInitializingSingleton {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriberBeans.class);

    private final Fanout<?> fanout;
    private final ConfigurableApplicationContext context;
    private final HandlerShutdown shutdown;
    private final List<SubscriberMethod> methods = new ArrayList<>();
    private final List<Subscription> subscriptions = new ArrayList<>();

    /**
     * Creates the lifecycle.
     *
     * @param fanout the engine
     * @param context the application's beans and properties
     * @param shutdown waits for the running calls after a stop
     */
    public SubscriberBeans(Fanout<?> fanout, ConfigurableApplicationContext context, HandlerShutdown shutdown) {
        super(FanoutLifecycle.PHASE + 1);
        this.fanout = fanout;
        this.context = context;
        this.shutdown = shutdown;
    }

    @Override
    public synchronized void afterSingletonsInstantiated() {
        HandlerDeclarer declarer = context.getBean(HandlerDeclarer.class);
        declarer.registry()
                .subscribers()
                .forEach(one -> methods.add(new SubscriberMethod(fanout, one, declarer.streamOf(one))));
    }

    public synchronized List<DeclaredBean> beans() {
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
        context.getBeanFactory()
                .getBeansOfType(FanoutLifecycle.class, false, false)
                .values()
                .forEach(engine ->
                        engine.deliverDuring(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))));
    }
}
