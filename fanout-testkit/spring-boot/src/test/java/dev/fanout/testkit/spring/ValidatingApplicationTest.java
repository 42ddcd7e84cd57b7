// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.annotation.DirtiesContext;

@Tag("long")
@SpringBootTest(
        classes = ValidatingApplicationTest.Application.class,
        properties = {"fanout.migration=validate", "fanout.streams.orders.entities=order"})
@AutoConfigureFanout
@DirtiesContext
class ValidatingApplicationTest {

    @SpringBootConfiguration
    @ImportAutoConfiguration(DataSourceAutoConfiguration.class)
    static class Application {}

    @Test
    void the_schema_is_installed_in_the_test_database(
            @Autowired Fanout<Connection> fanout, @Autowired FanoutTester tester) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").event("placed", "")));

        assertThat(tester.awaitCaughtUp().waiting()).isZero();
    }

    @Test
    void another_database_is_only_validated(@Autowired TestDatabase database, @Autowired DataSource own) {
        String name = database.name() + "_real";
        JdbcTemplate jdbc = new JdbcTemplate(own);
        jdbc.execute("create database " + name);
        DataSource real = new DriverManagerDataSource(
                database.jdbcUrl().replace(database.name(), name), database.user(), database.password());
        try {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(FanoutAutoConfiguration.class))
                    .withPropertyValues("fanout.migration=validate")
                    .withBean(DataSource.class, () -> real)
                    .withInitializer(context -> context.getBeanFactory()
                            .registerSingleton("installer", new SchemaInstaller(context, database)))
                    .run(context -> assertThat(context).getFailure().hasMessageContaining("schema"));

            assertThat(new JdbcTemplate(real).queryForObject("select to_regnamespace('fanout')", String.class))
                    .isNull();
        } finally {
            jdbc.execute("drop database " + name + " with (force)");
        }
    }
}
