// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.monitoring.Boot3HealthIndicator;
import dev.fanout.spring.boot.internal.monitoring.Boot4HealthIndicator;
import dev.fanout.spring.boot.internal.monitoring.FanoutEndpoint;
import dev.fanout.spring.boot.internal.monitoring.HealthProperties;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Adds the {@code fanout} health indicator and endpoint if the application has Actuator. A bean named {@code fanoutHealthIndicator}
 * replaces the indicator.
 */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(Fanout.class)
@EnableConfigurationProperties(HealthProperties.class)
public final class FanoutActuatorAutoConfiguration {

    private static final String BOOT3_HEALTH = "org.springframework.boot.actuate.health.HealthIndicator";
    private static final String BOOT4_HEALTH = "org.springframework.boot.health.contributor.HealthIndicator";

    FanoutActuatorAutoConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = BOOT3_HEALTH)
    static class Boot3Health {

        @Bean
        @Conditional(HealthEnabled.class)
        @ConditionalOnMissingBean(name = {"fanoutHealthIndicator", "fanoutHealthContributor"})
        Boot3HealthIndicator fanoutHealthIndicator(Fanout<?> fanout, HealthProperties properties) {
            return new Boot3HealthIndicator(fanout, properties.strict());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = BOOT4_HEALTH)
    @ConditionalOnMissingClass(BOOT3_HEALTH)
    static class Boot4Health {

        @Bean
        @Conditional(HealthEnabled.class)
        @ConditionalOnMissingBean(name = {"fanoutHealthIndicator", "fanoutHealthContributor"})
        Boot4HealthIndicator fanoutHealthIndicator(Fanout<?> fanout, HealthProperties properties) {
            return new Boot4HealthIndicator(fanout, properties.strict());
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

    /** Equivalent to {@code @ConditionalOnEnabledHealthIndicator}, which is in different packages in Boot 3 and Boot 4. */
    static final class HealthEnabled implements Condition {

        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Environment environment = context.getEnvironment();
            boolean byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
            return environment.getProperty("management.health.fanout.enabled", Boolean.class, byDefault);
        }
    }
}
