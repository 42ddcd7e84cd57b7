// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ResourceUtils;

/**
 * Looks for signs that a Spring Boot 3 application uses Flyway, without creating any bean.
 *
 * <p>A missed sign would skip the application's migrations, so a doubtful case counts as use. Flyway and Boot may be absent, so
 * their types appear by name only.
 */
final class FlywayUsage {

    private static final String BOOT = "org.springframework.boot.";
    private static final String BOOT_FLYWAY = BOOT + "autoconfigure.flyway.";
    private static final List<String> DEFAULT_LOCATIONS = List.of("db/migration", "db/callback");
    private static final List<String> BEAN_TYPES = List.of(
            "org.flywaydb.core.Flyway",
            "org.flywaydb.core.api.callback.Callback",
            "org.flywaydb.core.api.migration.JavaMigration",
            BOOT_FLYWAY + "FlywayConfigurationCustomizer",
            BOOT_FLYWAY + "FlywayMigrationInitializer",
            BOOT_FLYWAY + "FlywayMigrationStrategy");

    private final ConfigurableApplicationContext context;
    private final ConfigurableListableBeanFactory beans;
    private final List<String> autoConfigured;

    /** {@code autoConfigured} names Boot's own Flyway beans, which are no sign of use. */
    FlywayUsage(ConfigurableApplicationContext context, List<String> autoConfigured) {
        this.context = context;
        this.beans = context.getBeanFactory();
        this.autoConfigured = autoConfigured;
    }

    boolean exists() {
        try {
            return hasProperty()
                    || hasDefaultLocation()
                    || hasBean()
                    || hasConnectionDetails()
                    || hasDataSource()
                    || hasDependentBean();
        } catch (IOException | ClassNotFoundException | IllegalStateException | LinkageError undecidable) {
            return true;
        }
    }

    private boolean hasProperty() {
        // Boot also binds the properties that a placeholder configurer loads from its own files.
        return context.getEnvironment().getPropertySources().stream().anyMatch(FlywayUsage::hasProperty)
                || beans.getBeansOfType(PropertySourcesPlaceholderConfigurer.class, false, false).values().stream()
                        .flatMap(configurer -> configurer.getAppliedPropertySources().stream())
                        .anyMatch(FlywayUsage::hasProperty);
    }

    private static boolean hasProperty(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) {
            return composite.getPropertySources().stream().anyMatch(FlywayUsage::hasProperty);
        }
        if (source instanceof EnumerablePropertySource<?> enumerable) {
            // Also matches SPRING_FLYWAY_LOCATIONS, with or without an environment prefix.
            return Arrays.stream(enumerable.getPropertyNames())
                    .anyMatch(name ->
                            name.toLowerCase(Locale.ROOT).replace('_', '.').contains("spring.flyway."));
        }
        return Stream.of("enabled", "locations", "locations[0]", "url", "user", "schemas", "baseline-on-migrate")
                .anyMatch(name -> source.containsProperty("spring.flyway." + name));
    }

    private boolean hasDefaultLocation() throws IOException {
        for (String location : DEFAULT_LOCATIONS) {
            if (context.getResources("classpath*:" + location + "/").length > 0) {
                return true;
            }
        }
        // Flyway also searches a URLClassLoader's jars, because a jar need not have entries for its directories.
        if (context.getClassLoader() instanceof URLClassLoader loader) {
            for (URL url : loader.getURLs()) {
                if (ResourceUtils.isFileURL(url) && url.getPath().endsWith(".jar") && hasDefaultLocation(url)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasDefaultLocation(URL url) throws IOException {
        try (JarFile jar = new JarFile(ResourceUtils.getFile(url))) {
            return jar.stream().anyMatch(entry -> DEFAULT_LOCATIONS.stream().anyMatch(entry.getName()::startsWith));
        }
    }

    private boolean hasBean() throws ClassNotFoundException {
        for (String type : BEAN_TYPES) {
            if (applicationBeans(load(type)).findAny().isPresent()) {
                return true;
            }
        }
        return false;
    }

    /** Boot's Docker Compose and Testcontainers support registers connection details whenever Flyway is on the class path. */
    private boolean hasConnectionDetails() throws ClassNotFoundException {
        Class<?> details = load(BOOT_FLYWAY + "FlywayConnectionDetails");
        return applicationBeans(details)
                .map(name -> beans.getType(name, false))
                .anyMatch(type ->
                        type == null || type.isInterface() || !type.getName().startsWith(BOOT));
    }

    private boolean hasDataSource() throws ClassNotFoundException {
        Class<? extends Annotation> qualifier =
                load(BOOT_FLYWAY + "FlywayDataSource").asSubclass(Annotation.class);
        return applicationBeans(DataSource.class)
                .anyMatch(name -> beans.findAnnotationOnBean(name, qualifier, false) != null);
    }

    /** Finds, for example, {@code @DependsOn("flywayInitializer")}. */
    private boolean hasDependentBean() {
        for (String name : beans.getBeanDefinitionNames()) {
            String[] dependencies = beans.getBeanDefinition(name).getDependsOn();
            if (dependencies != null && Arrays.stream(dependencies).anyMatch(autoConfigured::contains)) {
                return true;
            }
        }
        return false;
    }

    private Stream<String> applicationBeans(Class<?> type) {
        return Arrays.stream(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false))
                .filter(name -> !autoConfigured.contains(name));
    }

    private Class<?> load(String type) throws ClassNotFoundException {
        return ClassUtils.forName(type, beans.getBeanClassLoader());
    }
}
