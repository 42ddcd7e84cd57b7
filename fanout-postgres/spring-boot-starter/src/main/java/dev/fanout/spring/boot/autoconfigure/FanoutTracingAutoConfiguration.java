// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.tracing.BackgroundQueries;
import dev.fanout.spring.boot.internal.tracing.BatchLinkHandler;
import dev.fanout.spring.boot.internal.tracing.TracingCustomizer;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.propagation.Propagator;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;

/**
 * Puts the child and the entity into the MDC during deliveries, and observes appends and deliveries if the application has
 * an {@code ObservationRegistry}. A bean named {@code fanoutTracingCustomizer} replaces both.
 */
@AutoConfiguration(
        afterName = "org.springframework.boot.micrometer.tracing.autoconfigure.MicrometerTracingAutoConfiguration")
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
public final class FanoutTracingAutoConfiguration {

    FanoutTracingAutoConfiguration() {}

    @Bean
    @Order(0)
    @ConditionalOnMissingBean(name = "fanoutTracingCustomizer")
    TracingCustomizer fanoutTracingCustomizer(ObjectProvider<ObservationRegistry> registry) {
        return new TracingCustomizer(registry);
    }

    @Bean
    @ConditionalOnMissingBean(name = "fanoutBackgroundQueries")
    BackgroundQueries fanoutBackgroundQueries() {
        return new BackgroundQueries();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Tracer.class)
    @ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
    static class Links {

        /**
         * Boot gives an observation to the first tracing handler that supports it, and its own receiver handler has order
         * 1000. That handler must exist already: Boot would take this subclass for a replacement and back off.
         */
        @Bean
        @Order(900)
        @ConditionalOnBean({Tracer.class, Propagator.class, PropagatingReceiverTracingObservationHandler.class})
        @ConditionalOnMissingBean(name = "fanoutBatchLinkHandler")
        BatchLinkHandler fanoutBatchLinkHandler(Tracer tracer, Propagator propagator) {
            return new BatchLinkHandler(tracer, propagator);
        }
    }
}
