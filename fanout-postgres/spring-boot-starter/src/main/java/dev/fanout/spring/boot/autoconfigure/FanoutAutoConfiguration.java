// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.PostgresStoreCustomizer;
import java.sql.Connection;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/** Builds the engine on the application's {@code DataSource}. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@ConditionalOnProperty(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(DataSource.class)
public final class FanoutAutoConfiguration {

    FanoutAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Fanout<Connection> fanout(
            DataSource dataSource,
            ObjectProvider<PostgresStoreCustomizer> storeCustomizers,
            ObjectProvider<FanoutCustomizer> customizers) {
        PostgresStore.Builder store = PostgresStore.builder(dataSource);
        storeCustomizers.orderedStream().forEach(customizer -> customizer.customize(store));
        FanoutBuilder<Connection> builder = Fanout.builder(store.build());
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }
}
