// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.StartRefusedException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.util.ClassUtils;

/** An application that needs Flyway, and has not declared it, does not start. */
class MissingFlywayTest {

    private static final boolean IS_BOOT_3 =
            ClassUtils.isPresent("org.springframework.boot.autoconfigure.flyway.FlywayAutoConfiguration", null);

    private final ClassLoader withoutFlyway = new FilteredClassLoader("org.flywaydb");

    @Test
    void an_application_that_does_not_use_flyway_starts_without_it() {
        assertStarts(runner(withoutFlyway));
    }

    @ParameterizedTest
    @ValueSource(strings = {"org.flywaydb", "org.flywaydb.database.postgresql"})
    void the_flyway_mode_needs_both_artifacts_even_if_flyway_is_disabled(String missing) {
        assertRefused(
                runner(new FilteredClassLoader(missing))
                        .withPropertyValues("fanout.migration=flyway", "spring.flyway.enabled=false"),
                "fanout.migration");
    }

    @Test
    void migrations_need_flyway_on_boot_3_unless_it_is_disabled(@TempDir Path folder) throws IOException {
        Files.createDirectories(folder.resolve("db/migration"));
        URL[] classPath = {folder.toUri().toURL()};
        try (URLClassLoader without = new URLClassLoader(classPath, withoutFlyway);
                URLClassLoader with = new URLClassLoader(classPath, getClass().getClassLoader())) {
            assertRefusedOnBoot3(runner(without), "db/migration");
            assertStarts(runner(without).withPropertyValues("spring.flyway.enabled=false"));
            assertStarts(runner(with));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"spring.flyway.locations[0]", "spring.flyway.enabled", "SPRING_FLYWAY_BASELINEONMIGRATE"})
    void a_property_needs_flyway_on_boot_3_unless_it_is_disabled(String name) {
        CompositePropertySource remote = new CompositePropertySource("remote");
        remote.addPropertySource(new PropertySource.StubPropertySource("cannot list its names"));
        remote.addPropertySource(new SystemEnvironmentPropertySource("variables", Map.of(name, "true")));
        ApplicationContextRunner runner = runner(withoutFlyway)
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addLast(remote));

        assertRefusedOnBoot3(runner, name);
        assertStarts(runner.withPropertyValues("spring.flyway.enabled=false"));
    }

    @Test
    void a_context_without_auto_configuration_needs_no_flyway() {
        assertStarts(withCheck(withoutFlyway).withPropertyValues("spring.flyway.locations=classpath:sql"));
    }

    @Test
    void only_the_starter_lists_auto_configurations_because_a_shaded_jar_keeps_one_list() {
        assertThat(ImportCandidates.load(AutoConfiguration.class, null).getCandidates())
                .noneMatch(
                        name -> name.startsWith("dev.fanout.spring.") && !name.startsWith("dev.fanout.spring.boot."));
    }

    private static void assertRefusedOnBoot3(ApplicationContextRunner runner, String cause) {
        if (IS_BOOT_3) {
            assertRefused(runner, cause);
        } else {
            assertStarts(runner);
        }
    }

    private static void assertRefused(ApplicationContextRunner runner, String cause) {
        runner.run(context -> assertThat(context)
                .getFailure()
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll(cause, "org.flywaydb:flyway-core", "org.flywaydb:flyway-database-postgresql"));
    }

    private static void assertStarts(ApplicationContextRunner runner) {
        runner.run(context -> assertThat(context).hasNotFailed());
    }

    private static ApplicationContextRunner runner(ClassLoader loader) {
        return withCheck(loader)
                .withInitializer(context ->
                        AutoConfigurationPackages.register((BeanDefinitionRegistry) context.getBeanFactory(), "shop"));
    }

    /** Takes the initializer and the configurations from Boot's lists, so that a missing entry fails the tests. */
    @SuppressWarnings("unchecked")
    private static ApplicationContextRunner withCheck(ClassLoader loader) {
        ApplicationContextInitializer<ConfigurableApplicationContext> check =
                SpringFactoriesLoader.loadFactories(ApplicationContextInitializer.class, null).stream()
                        .filter(initializer -> initializer.getClass().getName().startsWith("dev.fanout.spring.Missing"))
                        .findFirst()
                        .orElseThrow();
        Class<?>[] configurations = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.startsWith("dev.fanout.") && name.contains("Flyway"))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        return new ApplicationContextRunner()
                .withClassLoader(loader)
                .withInitializer(check)
                .withConfiguration(AutoConfigurations.of(configurations));
    }
}
