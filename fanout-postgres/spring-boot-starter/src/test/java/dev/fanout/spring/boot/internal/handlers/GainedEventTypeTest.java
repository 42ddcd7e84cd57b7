// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Adds a method to a read model that has run, and follows the remedy. */
@FanoutTest
@Tag("long")
class GainedEventTypeTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @EnableTransactionManagement
    static class Transactions {}

    static class Writer {
        @Autowired
        JdbcTemplate jdbc;
    }

    static class WithTables extends Writer {
        @FanoutHandler(value = "steps", tables = "step")
        @Transactional
        public void on(Placed order) {
            jdbc.update("insert into step values ('placed')");
        }
    }

    static class WithReset extends Writer {
        @FanoutHandler("steps")
        @Transactional
        public void on(Placed order) {
            jdbc.update("insert into step values ('placed')");
        }

        @OnReset("steps")
        @Transactional
        public void reset() {
            jdbc.update("delete from step");
        }
    }

    static class FromBeginning extends WithReset {
        @Override
        @FanoutHandler(value = "steps", fromBeginning = true)
        @Transactional
        public void on(Placed order) {
            super.on(order);
        }
    }

    static class Payments extends Writer {
        @FanoutHandler("steps")
        @Transactional
        public void on(Paid order) {
            jdbc.update("insert into step values ('paid')");
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    GainedEventTypeTest(TestDatabase database) {
        database.reset();
        database.execute("create table step (name text primary key)");
        this.database = database;
        this.pool = database.pool(10);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {WithTables.class, WithReset.class, FromBeginning.class})
    void the_remedy_is_the_command_and_following_it_ends_the_warning(Class<?> model) {
        application(model).run(context -> {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> {
                        context.publishEvent(new Placed("1"));
                        context.publishEvent(new Paid("1"));
                    });
            Drained.await(Applications.engine(context), Applications.TIMEOUT);
        });

        application(model, Payments.class).run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            await().atMost(Applications.TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.status().problems())
                            .singleElement()
                            .satisfies(problem -> {
                                assertThat(problem.kind()).isEqualTo("rebuild_incomplete");
                                assertThat(problem.remedy())
                                        .isEqualTo("After the rollout, run `fanout rebuild steps`.");
                            }));

            assertThat(Applications.rebuild(context, "steps").cause()).isEmpty();

            assertThat(database.column("select name from step order by 1")).containsExactly("paid", "placed");
            assertThat(fanout.status().problems()).isEmpty();
        });
    }

    @Test
    void a_store_without_the_starters_transactions_refuses_copies() {
        application(WithTables.class)
                .withBean("fanoutTransactionCustomizer", Object.class, Object::new)
                .run(context -> assertThatThrownBy(
                                () -> Applications.engine(context).rebuilds().start("steps"))
                        .hasMessageContaining("Let the starter create the store"));
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withBean(JdbcTemplate.class, () -> new JdbcTemplate(pool))
                .withUserConfiguration(Transactions.class)
                .withUserConfiguration(beans);
    }
}
