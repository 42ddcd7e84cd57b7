// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import dev.fanout.StartRefusedException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;

/**
 * Refuses to start a Spring Boot 3 application that has Flyway's migrations or settings, but no Flyway.
 *
 * <p>fanout 0.12 put Flyway on the class path, also without the starter, so an application may never have declared it. Boot would
 * skip its migrations silently. Boot 4 runs Flyway only through a module that the application declares itself.
 *
 * <p>This module MUST NOT list auto-configurations: in a shaded jar, its list would replace Boot's own.
 */
final class MissingFlywayCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final String BOOT_3 = "org.springframework.boot.autoconfigure.flyway.FlywayAutoConfiguration";

    /** Only a context with auto-configuration has this bean. Spring Cloud's bootstrap context, for one, never ran Flyway. */
    private static final String AUTO_CONFIGURED = "org.springframework.boot.autoconfigure.AutoConfigurationPackages";

    /** Defers the check until the configuration classes have added their property sources. */
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        context.addBeanFactoryPostProcessor(beans -> check(beans, context.getEnvironment()));
    }

    private static void check(ConfigurableListableBeanFactory beans, ConfigurableEnvironment environment) {
        ClassLoader loader = Objects.requireNonNull(beans.getBeanClassLoader());
        if (ClassUtils.isPresent("org.flywaydb.core.Flyway", loader)
                || !ClassUtils.isPresent(BOOT_3, loader)
                || !beans.containsBeanDefinition(AUTO_CONFIGURED)
                || !environment.getProperty("spring.flyway.enabled", "true").equalsIgnoreCase("true")) {
            return;
        }
        // Also matches SPRING_FLYWAY_LOCATIONS, with or without an environment prefix.
        Stream<String> properties = environment.getPropertySources().stream()
                .flatMap(MissingFlywayCheck::names)
                .filter(name -> name.toLowerCase(Locale.ROOT).replace('_', '.').contains("spring.flyway."));
        Stream.concat(Stream.ofNullable(loader.getResource("db/migration/")), properties)
                .findFirst()
                .ifPresent(found -> {
                    throw new StartRefusedException("the application has " + found + ", but Flyway is not on the class"
                            + " path, so no migration would run: add org.flywaydb:flyway-core and"
                            + " org.flywaydb:flyway-database-postgresql, or set spring.flyway.enabled=false");
                });
    }

    /** A composite's own {@code getPropertyNames} throws if one of its sources cannot list its names. */
    private static Stream<String> names(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) {
            return composite.getPropertySources().stream().flatMap(MissingFlywayCheck::names);
        }
        return source instanceof EnumerablePropertySource<?> enumerable
                ? Arrays.stream(enumerable.getPropertyNames())
                : Stream.empty();
    }
}
