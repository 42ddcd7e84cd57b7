// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Changes the handlers of a running shop, and checks what their history gives them. */
@FanoutTest
@Tag("long")
class ChangedHistoryTest {

    private static final List<String> ROWS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "customer.registered", entity = "customer", id = "id")
    record Registered(String id) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Mails {
        @FanoutHandler("welcome")
        void on(Registered customer) {}

        @FanoutHandler("receipt")
        void on(Placed order) {}
    }

    static class PlainTotals {
        @FanoutHandler("totals")
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class Totals {
        @FanoutHandler(value = "totals", fromHistory = true, concurrency = "1")
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class CustomerTotals {
        @FanoutHandler("totals")
        void on(Registered customer) {
            ROWS.add(customer.id());
        }
    }

    static class Reset {
        @OnReset("totals")
        void reset() {
            ROWS.clear();
        }
    }

    static class Revenue {
        @FanoutHandler(value = "revenue", fromHistory = true, strictOrder = true)
        void on(Registered customer) {
            ROWS.add(customer.id());
        }

        @FanoutHandler("revenue")
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class RevenueReset {
        @OnReset("revenue")
        void reset() {
            ROWS.clear();
        }
    }

    static class Ranking {
        @FanoutHandler(value = "ranking", fromHistory = true)
        void on(Registered customer) {}

        @FanoutHandler("ranking")
        void on(Placed order) {}
    }

    private final HikariDataSource pool;

    ChangedHistoryTest(TestDatabase database) {
        ROWS.clear();
        database.reset();
        this.pool = database.pool(10);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void an_existing_handler_that_gains_fromHistory_can_be_rebuilt() {
        application(PlainTotals.class).run(context -> publish(context, new Placed("o1")));

        application(Totals.class, Reset.class).run(context -> {
            assertThat(Applications.rebuild(context, "totals").cause()).isEmpty();
            assertRows(context, "o1");
        });
    }

    @Test
    void a_joined_stream_overrides_a_window_only_if_its_own_property_says_so() {
        application().run(context -> publish(context, new Registered("c1"), new Placed("o1")));
        ApplicationContextRunner shop =
                application(Revenue.class, RevenueReset.class).withPropertyValues("fanout.streams.order.history=30d");

        shop.run(context -> {
            assertRows(context, "c1", "o1");
            assertThatThrownBy(() -> Applications.rebuild(context, "revenue"))
                    .hasMessageContaining("stream 'order' has a history window of 30d");
        });

        shop.withPropertyValues("fanout.streams.revenue-handler-history.history=all")
                .run(context -> {
                    assertThat(Applications.rebuild(context, "revenue").cause()).isEmpty();
                    assertRows(context, "c1", "o1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_handler_that_gains_an_entity_type_gets_its_rows_with_one_rebuild(boolean isIncluded) {
        ApplicationContextRunner shop = isIncluded ? application(Ranking.class) : application();
        application(Totals.class).run(context -> publish(context, new Registered("c1"), new Placed("o1")));
        shop.withUserConfiguration(Totals.class).run(context -> assertRows(context, "o1"));

        shop.withUserConfiguration(Totals.class, CustomerTotals.class, Reset.class)
                .run(context -> {
                    assertThat(awaitProblem(context, "rebuild_incomplete", "totals")
                                    .remedy())
                            .contains("fanout rebuild totals")
                            .doesNotContain("including");
                    publish(context, new Registered("c2"));

                    assertThat(Applications.rebuild(context, "totals").cause()).isEmpty();

                    assertRows(context, "c1", "o1", "c2");
                    Fanout<?> fanout = Applications.engine(context);
                    await().atMost(Applications.TIMEOUT)
                            .until(() -> fanout.status().problems().isEmpty());
                });
    }

    private static Problem awaitProblem(ApplicationContext context, String kind, String subject) {
        return await().atMost(Applications.TIMEOUT)
                .until(
                        () -> Applications.engine(context).status().problems().stream()
                                .filter(one ->
                                        one.kind().equals(kind) && one.subject().equals(subject))
                                .toList(),
                        found -> !found.isEmpty())
                .get(0);
    }

    private static void assertRows(ApplicationContext context, String... ids) {
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
        assertThat(ROWS).containsExactly(ids);
    }

    private static void publish(ApplicationContext context, Object... events) {
        for (Object event : events) {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> context.publishEvent(event));
        }
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withUserConfiguration(Mails.class)
                .withUserConfiguration(beans);
    }
}
