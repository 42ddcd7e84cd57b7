// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.autoconfigure.FanoutFlywayAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An application that needs Flyway, and has not declared it, does not start. */
class MissingFlywayTest {

    @Test
    void an_application_that_does_not_use_flyway_starts_without_it() {
        runnerWithout("org.flywaydb").run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @ValueSource(strings = {"org.flywaydb", "org.flywaydb.database.postgresql"})
    void the_flyway_mode_needs_both_artifacts_even_if_flyway_is_disabled(String missing) {
        runnerWithout(missing)
                .withPropertyValues("fanout.migration=flyway", "spring.flyway.enabled=false")
                .run(context -> assertThat(context)
                        .getFailure()
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContainingAll(
                                "fanout.migration",
                                "spring-boot-starter-flyway",
                                "org.flywaydb:flyway-database-postgresql"));
    }

    @Test
    void only_the_starter_lists_auto_configurations_because_a_shaded_jar_keeps_one_list() {
        assertThat(ImportCandidates.load(AutoConfiguration.class, null).getCandidates())
                .contains(FanoutFlywayAutoConfiguration.class.getName())
                .noneMatch(
                        name -> name.startsWith("dev.fanout.spring.") && !name.startsWith("dev.fanout.spring.boot."));
    }

    private static ApplicationContextRunner runnerWithout(String hiddenPackage) {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader(hiddenPackage))
                .withConfiguration(AutoConfigurations.of(FanoutFlywayAutoConfiguration.class));
    }
}
