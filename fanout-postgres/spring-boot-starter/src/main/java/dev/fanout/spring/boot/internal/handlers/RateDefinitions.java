// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.ChildSpec;
import dev.fanout.InstanceSpec;
import dev.fanout.Rate;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.RelaxedNames;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;

/** Adds the rate limits of annotations and of {@code fanout.rate-limits} to declarations. A property takes precedence. */
final class RateDefinitions {

    private static final FanoutProperties.RateLimit UNSET = new FanoutProperties.RateLimit(null, null);

    private final FanoutProperties properties;
    private final List<ConsumerDefinition> consumers;
    private final Set<String> declared = new TreeSet<>();

    RateDefinitions(FanoutProperties properties, List<ConsumerDefinition> consumers) {
        this.properties = properties;
        this.consumers = consumers;
    }

    ChildSpec<Connection> projection(DeclaredBean bean, ChildSpec<Connection> child) {
        FanoutProjection annotation = Objects.requireNonNull(bean.annotation(FanoutProjection.class));
        return projection(bean, child, annotation.rate(), annotation.rebuildRate());
    }

    ChildSpec<Connection> projection(DeclaredBean bean, ChildSpec<Connection> child, String rate, String rebuildRate) {
        FanoutProperties.RateLimit values = valuesOf(child);
        ChildSpec<Connection> limited = property(child, "rate", values.rate())
                .or(() -> attribute(bean, "rate", rate))
                .map(child::rate)
                .orElse(child);
        return property(child, "rebuild-rate", values.rebuildRate())
                .or(() -> attribute(bean, "rebuildRate", rebuildRate))
                .map(limited::rebuildRate)
                .orElse(limited);
    }

    /** Adds the rates of all beans that consume the queue. */
    ChildSpec<Connection> queue(ChildSpec<Connection> queue) {
        FanoutProperties.RateLimit values = valuesOf(queue);
        if (values.rebuildRate() != null) {
            throw StartRefusedException.of(
                    "fanout.rate-limits." + queue.name() + ".rebuild-rate is set, but a queue is not rebuilt",
                    "remove the property");
        }
        Optional<Rate> configured = property(queue, "rate", values.rate());
        if (configured.isPresent()) {
            return queue.instanceRate(configured.get());
        }
        ChildSpec<Connection> limited = queue;
        for (ConsumerDefinition consumer : consumers) {
            Optional<Rate> rate = rateOf(consumer);
            InstanceSpec instance = consumer.instance();
            if (rate.isPresent() && consumer.queue().name().equals(queue.name())) {
                limited = instance == null || consumer.tenants() == ConsumerDefinition.Tenants.ALL
                        ? limited.instanceRate(rate.get())
                        : limited.instanceRate(instance.tenant(), instance.id(), rate.get());
            }
        }
        return limited;
    }

    /** Refuses rates that no declaration has taken, because they would be ignored. */
    void checkAllUsed(ObjectProvider<SinkProperties> sinks) {
        for (ConsumerDefinition consumer : consumers) {
            if (rateOf(consumer).isPresent()
                    && !declared.contains(consumer.queue().name())) {
                throw consumer.bean()
                        .refused(
                                "rate belongs to the queue's declaration",
                                "set stream to declare the queue, or declare instanceRate(..) there");
            }
        }
        // An append-only process often shares the properties without having the beans.
        for (String name : properties.rateLimits().keySet()) {
            if (!properties.appendOnly()
                    && declared.stream().noneMatch(child -> RelaxedNames.matches(name, child))
                    && sinks.stream().noneMatch(all -> all.declares(name))) {
                throw StartRefusedException.of(
                        "fanout.rate-limits." + name + " matches no handler and no"
                                + " queue that a @FanoutConsumer declares",
                        "use one of " + declared + ", or remove the properties");
            }
        }
    }

    private FanoutProperties.RateLimit valuesOf(ChildSpec<?> child) {
        declared.add(child.name());
        return Objects.requireNonNullElse(RelaxedNames.find(properties.rateLimits(), child.name()), UNSET);
    }

    private static Optional<Rate> rateOf(ConsumerDefinition consumer) {
        return attribute(consumer.bean(), "rate", consumer.annotation().rate());
    }

    private static Optional<Rate> attribute(DeclaredBean bean, String name, String text) {
        return bean.attribute(name, text, RateDefinitions::parse);
    }

    private static Optional<Rate> property(ChildSpec<?> child, String key, @Nullable String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new StartRefusedException(
                    "fanout.rate-limits." + child.name() + "." + key + ": " + invalid.getMessage());
        }
    }

    private static Optional<Rate> parse(@Nullable String text) {
        return text == null || text.isBlank() ? Optional.empty() : Optional.of(Rate.parse(text));
    }
}
