// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Status;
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
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Rebuilds a handler that publishes an event. */
@FanoutTest
@Tag("long")
class ReplayPublishTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id, boolean viaListener) {}

    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id")
    record Issued(int id) {}

    record Billed(int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Billing {
        private final ApplicationContext context;

        Billing(ApplicationContext context) {
            this.context = context;
        }

        @Transactional
        @FanoutHandler("billing")
        public void bill(Placed order) {
            context.publishEvent(order.viaListener() ? new Billed(order.id()) : new Issued(order.id()));
        }

        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        public void issue(Billed order) {
            context.publishEvent(new Issued(order.id()));
        }

        @FanoutHandler("mailer")
        public void mail(Issued invoice) {}

        @OnReset("billing")
        public void reset() {}
    }

    @ParameterizedTest
    @CsvSource({"immediate, false", "at-commit, false", "immediate, true"})
    void an_event_that_a_replay_publishes_is_reported(String mode, boolean viaListener, TestDatabase database) {
        database.reset();
        try (HikariDataSource pool = database.pool(6)) {
            var manager = new DataSourceTransactionManager(pool);
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            FanoutAutoConfiguration.class,
                            FanoutAppenderAutoConfiguration.class,
                            FanoutHandlersAutoConfiguration.class,
                            FanoutTransactionAutoConfiguration.class))
                    .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                    .withBean(DataSourceTransactionManager.class, () -> manager)
                    .withPropertyValues("fanout.publish=" + mode, "fanout.streams.order.history=all")
                    .withUserConfiguration(Transactions.class, Billing.class)
                    .run(context -> {
                        new TransactionTemplate(manager)
                                .executeWithoutResult(status -> context.publishEvent(new Placed(1, viaListener)));
                        assertThat(reported(context)).isEmpty();

                        Applications.rebuild(context, "billing");

                        assertThat(reported(context)).containsExactly("billing");
                    });
        }
    }

    private static List<String> reported(ApplicationContext context) {
        return Drained.await(Applications.engine(context), Applications.TIMEOUT).problems().stream()
                .filter(problem -> problem.kind().equals("replay_appended"))
                .map(Status.Problem::subject)
                .toList();
    }
}
