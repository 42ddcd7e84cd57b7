// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.monitoring.MetricsLifecycle;
import dev.fanout.spring.boot.internal.monitoring.MetricsProperties;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/**
 * Publishes the engine's metrics if the application has a {@code MeterRegistry}. An application's own {@link FanoutMetrics} bean is
 * connected and bound in the same way as the default one. A child context leaves them to its parent.
 */
@AutoConfiguration(
        after = FanoutAutoConfiguration.class,
        afterName = "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration")
@ConditionalOnSwitch(
        name = {"fanout.enabled", "fanout.metrics.enabled"},
        matchIfMissing = true)
@ConditionalOnClass({MeterRegistry.class, FanoutMetrics.class})
@ConditionalOnBean(MeterRegistry.class)
@ConditionalOnSingleCandidate(Fanout.class)
@EnableConfigurationProperties(MetricsProperties.class)
public final class FanoutMetricsAutoConfiguration {

    FanoutMetricsAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    FanoutMetrics fanoutMetrics(MetricsProperties properties) {
        return new FanoutMetrics(properties.refreshInterval(), Tags.empty());
    }

    @Bean
    FanoutCustomizer fanoutMetricsCustomizer(FanoutMetrics metrics) {
        return builder -> builder.addListener(metrics.listener());
    }

    @Bean
    @ConditionalOnMissingBean
    MetricsLifecycle fanoutMetricsLifecycle(
            FanoutMetrics metrics, Fanout<?> fanout, ObjectProvider<MeterRegistry> registry) {
        return new MetricsLifecycle(metrics, fanout, registry);
    }
}
