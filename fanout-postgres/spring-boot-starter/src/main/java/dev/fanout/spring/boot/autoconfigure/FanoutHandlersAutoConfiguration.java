// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.HandlerChecks;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.StatusWarnings;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.check.StartChecks;
import dev.fanout.spring.boot.internal.handlers.check.UncalledListeners;
import dev.fanout.spring.boot.internal.handlers.check.UndeclaredHandlers;
import dev.fanout.spring.boot.internal.handlers.lifecycle.HandlerShutdown;
import dev.fanout.spring.boot.internal.handlers.lifecycle.QueueConsumers;
import dev.fanout.spring.boot.internal.handlers.lifecycle.SubscriberBeans;
import dev.fanout.spring.boot.internal.sinks.ConfiguredSink;
import dev.fanout.spring.boot.internal.sinks.EarlyMappingUpdate;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/** Runs the application's {@code @FanoutProjection} and {@code @FanoutConsumer} beans, its subscribers, and the sinks in its properties. */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnBean(Fanout.class)
@EnableConfigurationProperties({FanoutProperties.class, SinkProperties.class})
public final class FanoutHandlersAutoConfiguration {

    FanoutHandlersAutoConfiguration() {}

    @Bean
    StatusWarnings fanoutHibernateWarnings() {
        return new StatusWarnings();
    }

    @Bean
    HandlerRegistry fanoutHandlerRegistry(
            ConfigurableListableBeanFactory factory,
            Environment environment,
            FanoutProperties properties,
            SinkProperties sinks,
            ResourceLoader resources) {
        HandlerRegistry registry = new HandlerRegistry(factory, environment, resources);
        if (!sinks.opensearch().isEmpty() || !sinks.kafka().isEmpty()) {
            ConfiguredSink.all(sinks, properties.appendOnly(), factory, environment)
                    .forEach(registry::add);
        }
        return registry;
    }

    @Bean
    HandlerDeclarer fanoutHandlerDeclarer(
            HandlerRegistry registry,
            ConfigurableListableBeanFactory factory,
            Environment environment,
            ResourceLoader resources) {
        return new HandlerDeclarer(registry, factory, environment, resources);
    }

    @Bean
    StartChecks fanoutStartChecks(
            HandlerDeclarer declarer,
            ConfigurableListableBeanFactory factory,
            Environment environment,
            ResourceLoader resources) {
        return new StartChecks(declarer, declarer.registry(), factory, environment, resources);
    }

    /** A post-processor takes only providers. Any other parameter would create the application's factory beans too early. */
    @Bean
    @ConditionalOnClass(name = EarlyMappingUpdate.SINK)
    static EarlyMappingUpdate fanoutEarlyMappingUpdate(
            ObjectProvider<ConfigurableListableBeanFactory> factory, ObjectProvider<HandlerRegistry> registry) {
        return new EarlyMappingUpdate(
                factory::getObject, () -> registry.getObject().sinks());
    }

    @Bean
    static UncalledListeners fanoutUncalledListeners(ConfigurableListableBeanFactory factory, Environment environment) {
        return new UncalledListeners(factory, environment);
    }

    @Bean
    static UndeclaredHandlers fanoutUndeclaredHandlers() {
        return new UndeclaredHandlers();
    }

    @Bean
    HandlerShutdown fanoutHandlerShutdown(FanoutProperties properties) {
        return new HandlerShutdown(properties.shutdownTimeout());
    }

    @Bean
    @ConditionalOnSingleCandidate(Fanout.class)
    QueueConsumers fanoutQueueConsumers(
            Fanout<?> fanout, HandlerRegistry registry, FanoutProperties properties, HandlerShutdown shutdown) {
        return new QueueConsumers(fanout, registry, properties, shutdown);
    }

    @Bean
    @ConditionalOnSingleCandidate(Fanout.class)
    SubscriberBeans fanoutSubscriberBeans(
            Fanout<?> fanout, ConfigurableApplicationContext context, HandlerShutdown shutdown) {
        return new SubscriberBeans(fanout, context, shutdown);
    }

    @Bean
    @ConditionalOnSingleCandidate(Fanout.class)
    HandlerChecks fanoutHandlerChecks(
            ConfigurableListableBeanFactory factory,
            Fanout<?> fanout,
            FanoutProperties properties,
            StatusWarnings warnings) {
        warnings.reportTo(fanout);
        return new HandlerChecks(factory, fanout.codec(), warnings, properties.appendOnly());
    }
}
