// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.EventAppender;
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
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Rebuilds the handler {@code invoices}, which publishes an event for {@code payout}. */
@FanoutTest
@Tag("long")
class ReplayPublishTest {

    private static final int ORDERS = 20;

    enum Path {
        PUBLISH,
        APPENDER,
        BEFORE_COMMIT,
        AFTER_COMMIT
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id, Path path) {}

    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id")
    record Issued(int id) {}

    record Committing(int id) {}

    record Committed(int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Invoices {
        private final ApplicationContext context;
        private final AtomicBoolean failing = new AtomicBoolean(true);

        Invoices(ApplicationContext context) {
            this.context = context;
        }

        public void fix() {
            failing.set(false);
        }

        @Transactional
        @FanoutHandler(value = "invoices", maxAttempts = "1")
        public void bill(Placed order) {
            if (order.id() == 7 && failing.get()) {
                throw new IllegalArgumentException("a planned failure");
            }
            switch (order.path()) {
                case PUBLISH -> context.publishEvent(new Issued(order.id()));
                case APPENDER ->
                    context.getBean(EventAppender.class)
                            .append(Append.to("invoice", "" + order.id())
                                    .event("invoice.issued", new Issued(order.id())));
                case BEFORE_COMMIT -> context.publishEvent(new Committing(order.id()));
                case AFTER_COMMIT -> context.publishEvent(new Committed(order.id()));
            }
        }

        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        public void issue(Committing order) {
            context.publishEvent(new Issued(order.id()));
        }

        @TransactionalEventListener
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void issue(Committed order) {
            context.publishEvent(new Issued(order.id()));
        }

        @OnReset("invoices")
        public void reset() {}
    }

    static class Payout {
        final List<Integer> paid = new CopyOnWriteArrayList<>();

        @FanoutHandler("payout")
        public void pay(Issued invoice) {
            paid.add(invoice.id());
        }
    }

    @Test
    void a_rebuild_pays_each_invoice_once(TestDatabase database) {
        every_way_to_publish_pays_each_invoice_once("immediate", Path.PUBLISH, database);
    }

    /** One order is parked before the rebuild, so the rebuild has both replayed and new events. */
    @ParameterizedTest
    @CsvSource({
        "at-commit, PUBLISH",
        "immediate, APPENDER",
        "immediate, BEFORE_COMMIT",
        "at-commit, BEFORE_COMMIT",
        "immediate, AFTER_COMMIT"
    })
    void every_way_to_publish_pays_each_invoice_once(String mode, Path path, TestDatabase database) {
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
                    .withUserConfiguration(Transactions.class, Invoices.class, Payout.class)
                    .run(context -> {
                        List<Integer> paid = context.getBean(Payout.class).paid;
                        Fanout<Connection> fanout = Applications.engine(context);
                        new TransactionTemplate(manager)
                                .executeWithoutResult(status -> IntStream.range(0, ORDERS)
                                        .forEach(id -> context.publishEvent(new Placed(id, path))));
                        Awaitility.await()
                                .atMost(Applications.TIMEOUT)
                                .until(() -> paid.size() == ORDERS - 1
                                        && !fanout.children().parked("invoices").isEmpty());
                        context.getBean(Invoices.class).fix();

                        Rebuild report = Applications.rebuild(context, "invoices");

                        Drained.await(fanout, Applications.TIMEOUT);
                        assertThat(paid).hasSize(ORDERS).doesNotHaveDuplicates();
                        assertThat(report.ignoredAppends()).isEqualTo(ORDERS - 1);
                    });
        }
    }
}
