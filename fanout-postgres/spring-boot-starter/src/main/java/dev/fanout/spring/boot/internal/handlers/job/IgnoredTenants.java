// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition.Tenants;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reports a consumer that names no tenant and cannot serve them all, when its queue passes an event of a handled type for another
 * tenant. Such a bean shares its queue with another, or does not declare it. Thread-safe.
 */
public final class IgnoredTenants implements FanoutListener {

    private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

    private final List<ConsumerDefinition> consumers;
    private final Map<String, Long> reportedAt = new ConcurrentHashMap<>();
    private volatile @Nullable Fanout<?> fanout;

    public IgnoredTenants(List<ConsumerDefinition> consumers) {
        this.consumers = consumers;
    }

    public void reportTo(Fanout<?> engine) {
        fanout = engine;
    }

    /** Ends the problem of a consumer that now serves all tenants, or names its own. */
    public static void resolveIfFixed(Fanout<?> engine, ConsumerDefinition consumer) {
        InstanceSpec instance = consumer.instance();
        if (instance != null && consumer.tenants() != Tenants.UNSPECIFIED) {
            engine.resolve(ProblemKind.IGNORED_TENANT.id(), subject(consumer, instance));
        }
    }

    @Override
    public void acknowledged(String child, int partition, List<Event> events) {
        for (ConsumerDefinition consumer : consumers) {
            InstanceSpec instance = consumer.instance();
            if (instance != null
                    && consumer.tenants() == Tenants.UNSPECIFIED
                    && consumer.queue().name().equals(child)) {
                events.stream()
                        .filter(event -> !event.erased() && !hasConsumer(child, instance, event))
                        .filter(event -> instance.filter().passesType(event.type()))
                        .findFirst()
                        .ifPresent(event -> report(consumer, instance, event));
            }
        }
    }

    /** Another bean may consume the instance of the same id for the event's tenant. */
    private boolean hasConsumer(String queue, InstanceSpec instance, Event event) {
        for (ConsumerDefinition consumer : consumers) {
            InstanceSpec other = consumer.instance();
            if (other != null
                    && consumer.queue().name().equals(queue)
                    && other.id().equals(instance.id())
                    && other.tenant().equals(event.entity().tenant())) {
                return true;
            }
        }
        return false;
    }

    private void report(ConsumerDefinition consumer, InstanceSpec instance, Event event) {
        Fanout<?> engine = fanout;
        String subject = subject(consumer, instance);
        long now = System.nanoTime();
        Long last = reportedAt.get(subject);
        if (engine == null || (last != null && now - last < REPORT_INTERVAL.toNanos())) {
            return;
        }
        String cause = consumer.bean() + " consumes only the default tenant, and has not received an event of type '"
                + event.type() + "' of tenant '" + event.entity().tenant() + "'";
        String remedy =
                "Give the bean a queue of its own and set stream, or set tenant = \"default\" to ignore other tenants";
        engine.report(ProblemKind.IGNORED_TENANT.problem(subject, cause, remedy), ProblemKind.UNTIL_RESOLVED);
        reportedAt.put(subject, now);
    }

    /** The queue's name, followed by the start of the instance's id unless that is the default. */
    private static String subject(ConsumerDefinition consumer, InstanceSpec instance) {
        String id = instance.id();
        return consumer.queue().name()
                + (id.equals("default") ? "" : "/" + id.substring(0, Math.min(id.length(), 200)));
    }
}
