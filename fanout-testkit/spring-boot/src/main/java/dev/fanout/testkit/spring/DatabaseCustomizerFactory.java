// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Implements {@link AutoConfigureFanout}. */
final class DatabaseCustomizerFactory implements ContextCustomizerFactory {

    private static @Nullable PostgresServer server;

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        return TestContextAnnotationUtils.hasAnnotation(testClass, AutoConfigureFanout.class) ? new Customizer() : null;
    }

    /** Cached contexts close at JVM exit. Spring Boot runs its shutdown handlers afterwards, so the server outlives them. */
    private static synchronized PostgresServer server() {
        if (server == null) {
            PostgresServer started = PostgresServer.start();
            SpringApplication.getShutdownHandlers().add(started::close);
            if (started instanceof EmbeddedPostgres embedded) {
                embedded.removeShutdownHook();
            }
            server = started;
        }
        return server;
    }

    /** All instances are equal, so the annotation does not defeat context caching. */
    private record Customizer() implements ContextCustomizer {

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            TestDatabase database = server().createDatabase();
            DefaultListableBeanFactory beans = (DefaultListableBeanFactory) context.getBeanFactory();
            beans.registerSingleton("fanoutTestDatabase", database);
            // Registered first, so it runs last, after the pool has closed.
            beans.registerDisposableBean("fanoutTestDatabase", database::close);
            beans.registerSingleton("fanoutUnfinishedDeliveries", new UnfinishedDeliveries());
            beans.registerSingleton("fanoutTestSchema", new SchemaInstaller(context, database));

            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(new MapPropertySource(
                            "fanoutTestDatabase", properties(database, context.getEnvironment())));
        }

        private static Map<String, Object> properties(TestDatabase database, ConfigurableEnvironment environment) {
            Map<String, Object> properties = new HashMap<>();
            properties.put("spring.test.database.replace", "none");
            properties.put("spring.datasource.driver-class-name", "org.postgresql.Driver");
            properties.put("spring.datasource.url", database.jdbcUrl());
            properties.put("spring.datasource.username", database.user());
            properties.put("spring.datasource.password", database.password());
            // These take precedence over spring.datasource, and would send the test to the application's real database.
            Map<String, String> overrides = Map.of(
                    "spring.datasource.hikari.jdbc-url", database.jdbcUrl(),
                    "spring.datasource.hikari.username", database.user(),
                    "spring.datasource.hikari.password", database.password(),
                    "spring.flyway.url", database.jdbcUrl(),
                    "spring.flyway.user", database.user(),
                    "spring.flyway.password", database.password(),
                    "spring.liquibase.url", database.jdbcUrl(),
                    "spring.liquibase.user", database.user(),
                    "spring.liquibase.password", database.password());
            overrides.forEach((key, value) -> {
                if (environment.containsProperty(key)) {
                    properties.put(key, value);
                }
            });
            return properties;
        }
    }
}
