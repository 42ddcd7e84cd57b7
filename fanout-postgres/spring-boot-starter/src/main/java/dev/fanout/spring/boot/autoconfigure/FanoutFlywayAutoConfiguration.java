// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.StartRefusedException;
import dev.fanout.postgres.flyway.FanoutCallback;
import dev.fanout.spring.boot.internal.AmbiguousValues;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.PropertyMapping;
import java.util.ArrayList;
import java.util.List;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.configuration.ClassicConfiguration;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.ClassUtils;

/**
 * Adds a {@link FanoutCallback} to Boot's Flyway if {@code fanout.migration=flyway}. It also does so with {@code
 * fanout.enabled=false}, because the application's migrations may refer to fanout's schema. A test slice can import this class.
 */
@AutoConfiguration
@ConditionalOnSwitch(name = "fanout.migration", type = FanoutProperties.Migration.class, havingValue = "FLYWAY")
public final class FanoutFlywayAutoConfiguration {

    FanoutFlywayAutoConfiguration() {}

    /** Refuses before any bean uses the database. A schema that is current today would otherwise hide the gap until an upgrade. */
    @Bean
    static BeanFactoryPostProcessor fanoutFlywayCheck() {
        return beans -> {
            ClassLoader loader = beans.getBeanClassLoader();
            if (!ClassUtils.isPresent("org.flywaydb.core.Flyway", loader)
                    || !ClassUtils.isPresent("org.flywaydb.database.postgresql.PostgreSQLDatabaseType", loader)) {
                throw StartRefusedException.of(
                        "fanout.migration is flyway, but Flyway or its PostgreSQL module is not on"
                                + " the class path:",
                        "add spring-boot-starter-flyway and org.flywaydb:flyway-database-postgresql");
            }
        };
    }

    /** Nested, so that the other modes load no Flyway class. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Callback.class)
    @EnableConfigurationProperties(FanoutProperties.class)
    static class WithFlyway {

        /** Lazy, because a context without Flyway may have no data source. */
        @Bean
        @Lazy
        Callback fanoutFlywayCallback(FanoutProperties properties, ListableBeanFactory beans) {
            beans.getBeanProvider(AmbiguousValues.class).getIfAvailable(); // refuses before Flyway stores the streams
            return new FanoutCallback(properties.schema(), DataSourceSelection.select(beans))
                    .streams(PropertyMapping.settings(properties), PropertyMapping.migratedStreams(properties));
        }

        @Bean
        static BeanPostProcessor fanoutFlywayCallbackRestorer(ListableBeanFactory beans) {
            return new CallbackRestorer(beans);
        }
    }

    /**
     * Adds fanout's callback again, because Flyway's constructor replaces the configured callbacks with those that it finds in the
     * package {@code db.callback}. Leaves several Flyway beans alone, because they may migrate other databases.
     */
    private record CallbackRestorer(ListableBeanFactory beans) implements BeanPostProcessor {

        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            if (bean instanceof Flyway flyway
                    && flyway.getConfiguration() instanceof ClassicConfiguration configuration
                    && beans.getBeanNamesForType(Flyway.class, true, false).length == 1) {
                List<Callback> callbacks = new ArrayList<>(List.of(configuration.getCallbacks()));
                if (callbacks.stream()
                                .anyMatch(each -> each.getClass().getName().startsWith("db.callback."))
                        && callbacks.stream().noneMatch(each -> "fanout".equals(each.getCallbackName()))) {
                    callbacks.add(beans.getBean("fanoutFlywayCallback", Callback.class));
                    configuration.setCallbacks(callbacks.toArray(Callback[]::new));
                }
            }
            return bean;
        }
    }
}
