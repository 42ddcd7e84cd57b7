// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.postgres.PostgresStore;

/** A bean that changes the auto-configured store. Customizers run in {@code @Order}, after the {@code fanout.*} properties are applied. */
@FunctionalInterface
public interface PostgresStoreCustomizer {

    /**
     * Customizes the builder.
     *
     * @param builder the builder of the store
     */
    void customize(PostgresStore.Builder builder);
}
