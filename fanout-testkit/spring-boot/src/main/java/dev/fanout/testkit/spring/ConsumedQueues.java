// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.EntityRef;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;

/** Finds the queues and tenants that an application's annotated consumers serve. */
record ConsumedQueues(ApplicationContext context) {

    private static final int LIMIT = 10_000;

    List<String> names() {
        return consumers().map(consumer -> queueOf(consumer)).distinct().toList();
    }

    /** Returns the depths for the default tenant, and for each tenant that has an annotated consumer. */
    List<Queue.Depth> depths(Queue queue) {
        Set<String> tenants = new LinkedHashSet<>(Set.of(EntityRef.DEFAULT_TENANT));
        consumers().filter(consumer -> queueOf(consumer).equals(queue.name())).forEach(consumer -> {
            String tenant = resolve(consumer.tenant());
            if (tenant.equals(FanoutConsumer.ALL_TENANTS)
                    || (tenant.isEmpty()
                            && !resolve(consumer.stream() + consumer.value()).isEmpty())
                    || resolve(consumer.instance()).equals(FanoutConsumer.ALL_INSTANCES)) {
                tenants.addAll(queue.tenants("", LIMIT));
            } else if (!tenant.isEmpty()) {
                tenants.add(tenant);
            }
        });
        return tenants.stream()
                .flatMap(tenant -> queue.depths(tenant, Integer.MAX_VALUE).stream())
                .toList();
    }

    private Stream<FanoutConsumer> consumers() {
        return context.getBeanProvider(HandlerRegistry.class).stream().flatMap(HandlerRegistry::consumerAnnotations);
    }

    private String queueOf(FanoutConsumer consumer) {
        return resolve(consumer.value().isEmpty() ? consumer.queue() : consumer.value());
    }

    private String resolve(String text) {
        return context.getEnvironment().resolveRequiredPlaceholders(text);
    }
}
