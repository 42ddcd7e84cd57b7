// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.tracing;

import dev.fanout.Append;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.micrometer.ObservationInterceptor;
import dev.fanout.spring.boot.FanoutCustomizer;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Adds the observation and MDC interceptors. It looks the registry up after the engine is built: creating the registry
 * creates its handlers and the meter registry, and those may depend on the engine.
 */
public final class TracingCustomizer implements FanoutCustomizer, SmartInitializingSingleton {

    private final ObjectProvider<ObservationRegistry> registry;
    private volatile @Nullable FanoutInterceptor observations;

    /**
     * Creates the customizer.
     *
     * @param registry provides the application's registry, if it has one
     */
    public TracingCustomizer(ObjectProvider<ObservationRegistry> registry) {
        this.registry = registry;
    }

    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        builder.interceptor(FanoutInterceptor.mdc()).interceptor(new FanoutInterceptor() {
            @Override
            public @Nullable Scope beforeAppend(List<Append> batch) {
                return observations().beforeAppend(batch);
            }

            @Override
            public @Nullable Scope beforeDelivery(Delivery delivery) {
                return observations().beforeDelivery(delivery);
            }
        });
    }

    /** Looks the registry up before deliveries start, so that no engine thread creates beans. */
    @Override
    public void afterSingletonsInstantiated() {
        observations();
    }

    private FanoutInterceptor observations() {
        FanoutInterceptor known = observations;
        if (known == null) {
            known = new ObservationInterceptor(registry.getIfUnique(() -> ObservationRegistry.NOOP));
            observations = known;
        }
        return known;
    }
}
