// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.monitoring.FanoutEndpoint;
import dev.fanout.spring.boot.internal.monitoring.FanoutHealthIndicator;
import dev.fanout.spring.boot.internal.monitoring.HealthProperties;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Adds the {@code fanout} health indicator and endpoint if the application has Actuator. A bean named {@code fanoutHealthIndicator}
 * replaces the indicator.
 */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(Fanout.class)
@EnableConfigurationProperties(HealthProperties.class)
public final class FanoutActuatorAutoConfiguration {

    FanoutActuatorAutoConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static class Health {

        @Bean
        @ConditionalOnEnabledHealthIndicator("fanout")
        @ConditionalOnMissingBean(name = {"fanoutHealthIndicator", "fanoutHealthContributor"})
        FanoutHealthIndicator fanoutHealthIndicator(Fanout<?> fanout, HealthProperties properties) {
            return new FanoutHealthIndicator(fanout, properties.strict());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
    static class StatusEndpoint {

        @Bean
        @ConditionalOnAvailableEndpoint
        @ConditionalOnMissingBean(name = "fanoutEndpoint")
        FanoutEndpoint fanoutEndpoint(Fanout<?> fanout) {
            return new FanoutEndpoint(fanout);
        }
    }
}
