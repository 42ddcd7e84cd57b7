// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.EntityRef;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;

/** Finds the queues and tenants that an application's annotated consumers serve. */
record ConsumedQueues(ApplicationContext context) {

    private static final int LIMIT = 10_000;

    List<String> names() {
        return consumers().map(consumer -> resolve(consumer.queue())).distinct().toList();
    }

    /** Returns the depths for the default tenant, and for each tenant that has an annotated consumer. */
    List<Queue.Depth> depths(Queue queue) {
        Set<String> tenants = new LinkedHashSet<>(Set.of(EntityRef.DEFAULT_TENANT));
        consumers()
                .filter(consumer -> resolve(consumer.queue()).equals(queue.name()))
                .forEach(consumer -> {
                    String tenant = resolve(consumer.tenant());
                    if (tenant.equals(FanoutConsumer.ALL_TENANTS)
                            || (tenant.isEmpty() && !resolve(consumer.stream()).isEmpty())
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
        return Arrays.stream(context.getBeanNamesForAnnotation(FanoutConsumer.class))
                .map(bean -> Objects.requireNonNull(context.findAnnotationOnBean(bean, FanoutConsumer.class)));
    }

    private String resolve(String text) {
        return context.getEnvironment().resolveRequiredPlaceholders(text);
    }
}
