// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.FanoutBuilder;
import java.sql.Connection;

/**
 * A bean that changes the auto-configured engine. Customizers run in {@code @Order}, after the {@code fanout.*} properties
 * are applied.
 *
 * <p>If you define the {@code Fanout} bean yourself, apply every {@link PostgresStoreCustomizer} and {@code
 * FanoutCustomizer} bean to its builders. They declare the annotated beans and join the delivery's transaction.
 */
@FunctionalInterface
public interface FanoutCustomizer {

    /**
     * Customizes the builder.
     *
     * @param builder the builder of the engine
     */
    void customize(FanoutBuilder<Connection> builder);
}
