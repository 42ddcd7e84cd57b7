// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.lifecycle;

import dev.fanout.ClosedException;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.StoreUnavailableException;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.schedule.ScheduleClock;
import dev.fanout.internal.schedule.Scheduler;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.PhasedLifecycle;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition;
import dev.fanout.spring.boot.internal.handlers.job.IgnoredTenants;
import dev.fanout.spring.boot.internal.handlers.job.ScheduleDefinition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Registers the instances of the annotated queue consumers, and runs the consumers while the application context is running. */
public final class QueueConsumers extends PhasedLifecycle implements SmartInitializingSingleton, DisposableBean {

    private static final SanitizingLogger LOG = SanitizingLogger.of(QueueConsumers.class);

    private final Fanout<?> fanout;
    private final HandlerRegistry registry;

    /** Whether the consumers run in other processes, because this one only appends. */
    private final boolean appendOnly;

    private final HandlerShutdown shutdown;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private final List<Consumer> consumers = new ArrayList<>();
    /** Starts its thread only for a schedule, or if a registration has to be retried. */
    private final ScheduledExecutorService retries;

    private @Nullable Scheduler scheduler;

    private record Subscription(ConsumerDefinition definition, ConsumerSpec spec) {}

    /**
     * Creates the lifecycle.
     *
     * @param fanout the engine
     * @param registry the annotated beans
     * @param properties the mode
     * @param shutdown waits for the running calls after a stop
     */
    public QueueConsumers(
            Fanout<?> fanout, HandlerRegistry registry, FanoutProperties properties, HandlerShutdown shutdown) {
        super(FanoutLifecycle.PHASE + 1);
        this.fanout = fanout;
        this.registry = registry;
        this.appendOnly = properties.appendOnly();
        this.shutdown = shutdown;
        this.retries = Executors.newSingleThreadScheduledExecutor(FanoutThread.factory("fanout-instance-registration"));
    }

    /** Registers before the relay starts: an instance misses what is published before its first registration. */
    @Override
    public synchronized void afterSingletonsInstantiated() {
        if (appendOnly) {
            registry.ignoredTenants().reportTo(fanout);
            registry.consumers().forEach(this::widen);
            return;
        }
        List<BeanErasures> erasures = new ArrayList<>();
        registry.projections()
                .forEach(projection -> erasures.add(projection.projection().erasures()));
        registry.handlers().forEach(handler -> erasures.add(handler.erasures()));
        for (ConsumerDefinition definition : registry.consumers()) {
            BeanErasures reporter = definition.erasures();
            erasures.add(reporter);
            subscriptions.add(new Subscription(definition, definition.consumer(fanout, reporter)));
        }
        if (!registry.schedules().isEmpty()) {
            var schedules = registry.schedules().stream().map(ScheduleDefinition::resolve);
            scheduler = new Scheduler(fanout, schedules.toList(), ScheduleClock.find());
            long pause = Scheduler.CHECK_INTERVAL.toMillis();
            var _ = retries.scheduleWithFixedDelay(scheduler::check, pause, pause, TimeUnit.MILLISECONDS);
        }
        BeanErasures.start(fanout, erasures);
        registry.ignoredTenants().reportTo(fanout);
        Instant now = Instant.now();
        for (ConsumerDefinition definition : registry.consumers()) {
            InstanceSpec instance = definition.instance();
            if (instance != null && !register(definition, instance)) {
                LOG.info(
                        "{}: the database is unavailable; retrying the registration in the background",
                        definition.bean());
                // The relay may publish as soon as the database is back, ahead of the retry.
                retry(definition, instance.start() instanceof InstanceSpec.Start.Tail ? instance.since(now) : instance);
            }
        }
    }

    /** Has the types of a new handler enqueued, if the appending processes are deployed before the consuming ones. */
    private void widen(ConsumerDefinition definition) {
        InstanceSpec instance = definition.instance();
        try {
            if (instance != null
                    && stored(fanout.queue(definition.queue().name()), instance)
                            .anyMatch(one -> !one.filter().equals(instance.filter()))) {
                declare(definition, instance);
            }
        } catch (UnknownChildException notAttached) {
            LOG.debug("{}: its queue is not attached yet", definition.bean());
        } catch (FanoutException failure) {
            LOG.info(
                    "{}: this append-only process cannot update the instance's filter; deploy the consumers before it"
                            + " appends a new event type cause={}",
                    definition.bean(),
                    FanoutException.oneLine(failure.getMessage()));
        }
    }

    private static Stream<InstanceSpec> stored(Queue queue, InstanceSpec instance) {
        return queue.instances(instance.tenant(), 10_000).stream()
                .map(Queue.Instance::spec)
                .filter(one -> one.id().equals(instance.id()));
    }

    private void declare(ConsumerDefinition definition, InstanceSpec instance) {
        Queue queue = fanout.queue(definition.queue().name());
        if (!definition.servesAllTenants()) {
            queue.declare(instance);
            return;
        }
        if (definition.tenants() == ConsumerDefinition.Tenants.IMPLIED) {
            // The copies follow the queue's cursor, which reads the whole log only if the queue is new. From the
            // beginning, they would run the old events that an existing queue has passed for other tenants.
            try {
                if (definition.startsAtBeginning()
                        && stored(queue, instance).findAny().isEmpty()) {
                    queue.register(instance);
                }
            } finally { // during an outage too, or the queue would pass tenants that have no copy yet
                InstanceSpec template = definition.startsAtBeginning()
                        ? InstanceSpec.of(instance.id())
                                .inFlight(instance.inFlight())
                                .filter(instance.filter())
                        : instance;
                EngineAccess.find(fanout)
                        .ifPresent(engine -> engine.declareForRemainingTenants(queue.name(), template));
            }
            return;
        }
        try {
            queue.declareForAllTenants(instance);
        } catch (IllegalStateException notDeclared) {
            throw definition.bean().refused("ALL_TENANTS needs this application to declare the queue", "set stream");
        }
    }

    private boolean register(ConsumerDefinition definition, InstanceSpec instance) {
        try {
            declare(definition, instance);
            IgnoredTenants.resolveIfFixed(fanout, definition);
            return true;
        } catch (StoreUnavailableException unavailable) {
            return false;
        } catch (UnknownChildException unknown) {
            throw unknownQueue(definition);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the task logs its own failure
    private void retry(ConsumerDefinition definition, InstanceSpec instance) {
        Runnable attempt = () -> {
            try {
                if (!register(definition, instance)) {
                    retry(definition, instance);
                }
            } catch (RuntimeException failure) {
                if (!(failure instanceof ClosedException) && !retries.isShutdown()) {
                    LOG.error(
                            "{}: its instance could not be registered; fix the cause and restart the application",
                            definition.bean(),
                            failure);
                }
            }
        };
        retries.schedule(attempt, 1, TimeUnit.SECONDS);
    }

    private static RuntimeException unknownQueue(ConsumerDefinition definition) {
        return definition
                .bean()
                .refused(
                        "there is no queue named '" + definition.queue().name() + "'",
                        "set stream to declare the queue, or correct the name");
    }

    @Override
    public synchronized void start() {
        if (running) {
            return;
        }
        try {
            subscriptions.forEach(subscription -> consumers.add(consume(subscription)));
            if (scheduler != null) {
                scheduler.start(consumers);
            }
        } catch (RuntimeException failure) {
            stop();
            shutdown.awaitCalls();
            throw failure;
        }
        running = true;
    }

    private Consumer consume(Subscription subscription) {
        try {
            return fanout.queue(subscription.definition().queue().name()).consume(subscription.spec());
        } catch (UnknownChildException unknown) {
            throw unknownQueue(subscription.definition());
        }
    }

    @Override
    public synchronized void stop() {
        if (scheduler != null) {
            scheduler.stop();
        }
        for (Consumer consumer : consumers) {
            consumer.stop(Duration.ZERO);
            shutdown.awaitLater(consumer::stop);
        }
        consumers.clear();
        running = false;
    }

    @Override
    public void destroy() {
        retries.shutdownNow();
    }
}
