// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.FanoutBuilder;
import java.sql.Connection;

/** A bean that changes the auto-configured engine. Customizers run in {@code @Order}, after the {@code fanout.*} properties are applied. */
@FunctionalInterface
public interface FanoutCustomizer {

    /**
     * Customizes the builder.
     *
     * @param builder the builder of the engine
     */
    void customize(FanoutBuilder<Connection> builder);
}
