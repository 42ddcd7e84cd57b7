// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.LiquibaseMigration;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/**
 * Migrates fanout's schema with the login of Boot's Liquibase if {@code fanout.migration=liquibase}. It also does so with {@code
 * fanout.enabled=false}, because the application's changesets may refer to fanout's schema. A test slice can import this class.
 *
 * @since 0.14.0
 */
@AutoConfiguration
@ConditionalOnSwitch(name = "fanout.migration", type = FanoutProperties.Migration.class, havingValue = "LIQUIBASE")
@EnableConfigurationProperties(FanoutProperties.class)
public final class FanoutLiquibaseAutoConfiguration {

    private static final String LIQUIBASE = "liquibase.integration.spring.SpringLiquibase";

    FanoutLiquibaseAutoConfiguration() {}

    /** Refuses before any bean uses the database. A schema that is current today would otherwise hide the gap until an upgrade. */
    @Bean
    @ConditionalOnMissingClass(LIQUIBASE)
    static BeanFactoryPostProcessor fanoutLiquibaseCheck() {
        return _ -> {
            throw StartRefusedException.of(
                    "fanout.migration is liquibase, but Liquibase is not on the class path:",
                    "add spring-boot-starter-liquibase");
        };
    }

    @Bean
    @ConditionalOnClass(name = LIQUIBASE)
    static BeanPostProcessor fanoutLiquibaseMigration(ConfigurableApplicationContext context) {
        return LiquibaseMigration.of(context);
    }
}
