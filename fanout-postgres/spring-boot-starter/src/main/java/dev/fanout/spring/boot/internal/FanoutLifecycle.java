// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.Fanout;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Starts and stops deliveries with the application context. The engine stays open until its bean is destroyed, unless the
 * context closes and a projection's call outlasts the shutdown timeout.
 */
public final class FanoutLifecycle extends PhasedLifecycle implements ApplicationListener<ContextClosedEvent> {

    /**
     * Below the phases of the web server and of message listeners, so requests in flight still see their events applied. Above
     * the phases of task executors and connection factories, which projections use.
     */
    public static final int PHASE = DEFAULT_PHASE - 4096;

    private static final Logger LOG = LoggerFactory.getLogger(FanoutLifecycle.class);

    private final Fanout<?> fanout;
    private final FanoutProperties properties;
    private final ConfigurableApplicationContext context;
    private final boolean runByParent;
    private volatile CompletableFuture<?> subscriberCalls = CompletableFuture.completedFuture(null);

    /**
     * Creates the lifecycle.
     *
     * @param fanout the engine
     * @param properties the mode and the shutdown timeout
     * @param context the context that owns the engine
     */
    public FanoutLifecycle(Fanout<?> fanout, FanoutProperties properties, ConfigurableApplicationContext context) {
        super(PHASE);
        this.fanout = fanout;
        this.properties = properties;
        this.context = context;
        // A child context sees its parent's engine, and must not stop it when it closes.
        ApplicationContext parent = context.getParent();
        this.runByParent = parent != null
                && parent.getBeanProvider(FanoutLifecycle.class).stream().anyMatch(other -> other.fanout == fanout);
    }

    @Override
    public void start() {
        if (!properties.appendOnly() && !runByParent) {
            fanout.start();
        }
        running = true;
    }

    /** Makes the next stop keep delivering during the last calls of subscribers. The engine does so for those of consumers. */
    public void deliverDuring(CompletableFuture<?> calls) {
        subscriberCalls = calls;
    }

    /** Waits for at most half of the timeout, and returns what is left of it. */
    private Duration awaitSubscribers(Duration timeout) {
        long begun = System.nanoTime();
        subscriberCalls
                .copy()
                .completeOnTimeout(null, TimeUnit.NANOSECONDS.convert(timeout) / 2, TimeUnit.NANOSECONDS)
                .join();
        return timeout.minusNanos(System.nanoTime() - begun);
    }

    @Override
    public void stop() {
        running = false;
        if (runByParent) {
            return;
        }
        shareTimeoutWithDestruction();
        if (fanout.stop(awaitSubscribers(properties.shutdownTimeout()))) {
            return;
        }
        LOG.warn(
                "deliveries did not stop within fanout.shutdown-timeout={}; unfinished events will be delivered again",
                properties.shutdownTimeout());
        if (context.isClosed()) {
            // Interrupts the handlers now. Otherwise they would run on while the beans that they use are destroyed.
            fanout.close(Duration.ZERO);
        }
    }

    /** Spring does not stop a stopped bean again, but calls may still be running when its context closes. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (!running) {
            shareTimeoutWithDestruction();
        }
    }

    /** Keeps the destruction of the engine's bean from waiting for a queue's job a second time. */
    private void shareTimeoutWithDestruction() {
        if (context.isClosed() && destroysEngine()) {
            EngineAccess.find(fanout).ifPresent(engine -> engine.startCloseTimeout(properties.shutdownTimeout()));
        }
    }

    /** An engine outlives the context if it is a parent's, a registered singleton, or a bean without a destroy method. */
    private boolean destroysEngine() {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        return Arrays.stream(beans.getBeanNamesForType(Fanout.class, false, false))
                .anyMatch(name -> beans.containsBeanDefinition(name)
                        && !"".equals(beans.getBeanDefinition(name).getDestroyMethodName())
                        && beans.getSingleton(name) == fanout);
    }
}
