// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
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

/** Adds a handler of customers and orders to a shop that has handled each type on its own. */
@FanoutTest
@Tag("long")
class HistoryHandlerTest {

    private static final List<String> RECEIVED = new CopyOnWriteArrayList<>();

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

    static class Revenue {
        @FanoutHandler(value = "revenue", fromHistory = true, strictOrder = true)
        void on(Registered customer) {
            RECEIVED.add(customer.id());
        }

        @FanoutHandler("revenue")
        void on(Placed order) {
            RECEIVED.add(order.id());
        }

        @OnReset("revenue")
        void reset() {
            RECEIVED.clear();
        }
    }

    static class Totals {
        @FanoutHandler(value = "totals", fromHistory = true)
        void on(Placed order) {
            RECEIVED.add(order.id());
        }

        @OnReset("totals")
        void reset() {}
    }

    @FanoutProjection(name = "overview", stream = "sales", fromHistory = true)
    static class Overview implements Projection {
        @Override
        public Outcome apply(Event event) {
            RECEIVED.add(event.entity().id());
            return Outcome.applied();
        }
    }

    private final HikariDataSource pool;

    HistoryHandlerTest(TestDatabase database) {
        RECEIVED.clear();
        database.reset();
        this.pool = database.pool(10);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.application.name=shop",
                "fanout.streams.orders.entities=order;fanout.streams.customers.entities=customer",
                "fanout.streams.all.entities=order,customer"
            })
    void one_deploy_gives_a_joined_handler_everything_and_keeps_it_rebuildable(String properties) {
        ApplicationContextRunner shop = application(Mails.class).withPropertyValues(properties.split(";", -1));
        shop.run(old -> {
            publish(old, new Registered("c1"), new Placed("o1"));
            shop.withUserConfiguration(Revenue.class).run(context -> {
                publish(old, new Registered("c2"));
                publish(context, new Placed("o2"));
                assertReceived(context, "c1", "o1", "c2", "o2");
            });
            publish(old, new Placed("o3"));
        });

        shop.withUserConfiguration(Revenue.class).run(context -> {
            assertReceived(context, "c1", "o1", "c2", "o2", "o3");
            Applications.rebuild(context, "revenue");
            assertReceived(context, "c1", "o1", "c2", "o2", "o3");
        });
    }

    @Test
    void a_handler_of_one_type_needs_no_further_stream() {
        application(Mails.class).run(context -> publish(context, new Placed("o1")));

        application(Mails.class, Totals.class).run(context -> {
            assertReceived(context, "o1");
            assertThat(Applications.engine(context).inspect().topology().streams())
                    .extracting(Inspector.Stream::name)
                    .doesNotContain("totals-handler-history");
            assertThat(Applications.rebuild(context, "totals").cause()).isEmpty();
        });
    }

    @Test
    void a_projection_reads_a_stream_whose_properties_include_others() {
        application(Mails.class).run(context -> publish(context, new Registered("c1"), new Placed("o1")));

        application(Mails.class, Overview.class)
                .withPropertyValues("fanout.streams.sales.including=order,customer")
                .run(context -> assertReceived(context, "c1", "o1"));
    }

    @Test
    void the_property_including_extends_a_stream_that_a_customizer_declares() {
        application(Mails.class).run(context -> publish(context, new Registered("c1"), new Placed("o1")));

        application(Mails.class, Overview.class)
                .withBean(FanoutCustomizer.class, () -> builder -> builder.stream("sales", s -> s.including("order")))
                .withPropertyValues("fanout.streams.sales.including=customer")
                .run(context -> assertReceived(context, "c1", "o1"));
    }

    private static void assertReceived(ApplicationContext context, String... ids) {
        Fanout<?> fanout = Applications.engine(context);
        Drained.await(fanout, Applications.TIMEOUT);
        assertThat(RECEIVED).containsExactly(ids);
        assertThat(fanout.status().problems()).isEmpty();
    }

    private static void publish(ApplicationContext context, Object... events) {
        for (Object event : events) {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> context.publishEvent(event));
        }
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withUserConfiguration(beans);
    }
}
