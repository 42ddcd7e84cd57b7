// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Adds read models without {@code fromHistory} to a shop that has run without any stream property. */
@FanoutTest
@Tag("long")
class KeptHistoryTest {

    private static final List<String> ROWS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "customer.registered", entity = "customer", id = "id")
    record Registered(String id) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "shop")
    record Placed(String shop, String id) {}

    static class Mails {
        @FanoutHandler("welcome")
        void on(Registered customer) {}

        @FanoutHandler("receipt")
        void on(Placed order) {}
    }

    static class Totals {
        @FanoutHandler("totals")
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

    static class StoredTotals {
        private final JdbcTemplate jdbc;

        StoredTotals(DataSource dataSource) {
            this.jdbc = new JdbcTemplate(dataSource);
        }

        @Transactional
        @FanoutHandler("totals")
        void on(Placed order) {
            jdbc.update("update total set cents = cents + 100");
        }

        @OnReset("totals")
        void reset() {
            jdbc.update("update total set cents = 0");
        }
    }

    @FanoutProjection(name = "overview", stream = "order")
    static class Overview {
        @OnEvent
        void on(Placed order) {
            ROWS.add(order.id());
        }

        @OnReset
        void reset() {}
    }

    /** Has an empty {@code reset()}, as the sinks of brokers do. */
    @FanoutProjection(name = "broker", stream = "order")
    static class Broker implements Projection {
        @Override
        public Outcome apply(Event event) {
            ROWS.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset() {}
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    KeptHistoryTest(TestDatabase database) {
        ROWS.clear();
        database.reset();
        database.execute("create table total as select 0 as cents");
        this.database = database;
        this.pool = database.pool(20);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void a_total_that_is_added_after_eight_days_counts_every_order_and_can_be_rebuilt() {
        shop().run(context -> {
            for (int i = 0; i < 20; i++) {
                publish(context, new Placed("shop-" + i % 3, "o" + i));
            }
        });
        ageByEightDays();
        shop().run(context -> awaitRows("fanout.log", 1));

        shop(StoredTotals.class).run(context -> {
            publish(context, order("o20"));
            assertThat(database.number("select cents from total")).isEqualTo(2100);
            assertThat(policies()).containsExactlyInAnyOrder("customer", "order");
            assertThat(Applications.rebuild(context, "totals").cause()).isEmpty();
            assertThat(database.number("select cents from total")).isEqualTo(2100);
            assertThat(engine(context).status().problems()).isEmpty();
        });
    }

    @Test
    void two_replicas_that_start_at_once_count_each_order_once() {
        shop().run(context -> publish(context, order("o1"), order("o2")));
        CyclicBarrier both = new CyclicBarrier(2);
        Runnable replica = () -> shop(StoredTotals.class)
                .withInitializer(context -> meet(both))
                .run(context -> {
                    Drained.await(engine(context), TIMEOUT);
                    meet(both);
                });

        CompletableFuture<Void> other = CompletableFuture.runAsync(replica, task -> new Thread(task).start());
        replica.run();
        other.join();

        assertThat(database.number("select cents from total")).isEqualTo(200);
    }

    @Test
    void a_projection_with_a_reset_method_starts_from_the_history() {
        shop().run(context -> publish(context, order("o1")));

        shop(Overview.class).run(context -> assertRows(context, "o1"));
    }

    @ParameterizedTest
    @ValueSource(classes = {Totals.class, Broker.class})
    void a_child_that_is_no_read_model_starts_at_the_tail(Class<?> child) {
        shop().run(context -> publish(context, order("o1")));

        shop(child).run(context -> {
            publish(context, order("o2"));
            assertRows(context, "o2");
        });
    }

    @Test
    void a_handler_that_has_run_replays_nothing_and_keeps_its_stream() {
        shop().run(context -> publish(context, new Registered("c1"), order("o1")));
        shop(Totals.class, CustomerTotals.class).run(context -> publish(context, order("o2")));

        shop(Totals.class, CustomerTotals.class, Reset.class).run(context -> {
            publish(context, order("o3"));
            assertThat(ROWS).containsExactlyInAnyOrder("o2", "o3");
            awaitIncomplete(context); // it has become a read model without the first events
        });
        assertThat(policies()).containsExactlyInAnyOrder("customer", "order", "totals-handler-history");
    }

    @Test
    void a_handler_of_two_streams_gets_both_histories_and_overrides_no_window() {
        shop().run(context -> publish(context, new Registered("c1"), order("o1")));
        ApplicationContextRunner shop = shop(Totals.class, CustomerTotals.class, Reset.class)
                .withPropertyValues("fanout.streams.order.history=2d");

        shop.run(context -> {
            publish(context, order("o2"));
            assertRows(context, "c1", "o1", "o2");
        });

        assertThat(policies()).containsExactlyInAnyOrder("customer", "order 2d", "totals-handler-history");
        ageByEightDays();
        shop.run(context -> awaitRows("fanout.event", 2));
    }

    @Test
    void a_window_that_was_set_by_command_stays_and_the_status_reports_what_it_has_pruned() {
        shop().run(context -> {
            publish(context, order("o1"), order("o2"));
            engine(context).rebuilds().setHistoryPolicy("order", HistoryPolicy.parse("7d"));
        });
        ageByEightDays();
        shop().run(context -> awaitRows("fanout.event", 1));

        shop(Totals.class, Reset.class).run(context -> {
            publish(context, order("o3"));
            assertThat(ROWS).containsExactlyInAnyOrder("o2", "o3");
            awaitIncomplete(context);
        });
        assertThat(policies()).contains("order 7d");
    }

    @Test
    void a_new_handler_whose_streams_use_different_lanes_is_refused() {
        String lane = "fanout.streams.order.lane=1";
        shop().withPropertyValues(lane).run(context -> publish(context, new Registered("c1"), order("o1")));

        shop(Totals.class, CustomerTotals.class, Reset.class)
                .withPropertyValues(lane)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("different lanes", "fanout.streams.NAME.entities=customer,order"));
        assertThat(policies()).containsExactlyInAnyOrder("customer", "order");
    }

    private static void awaitIncomplete(ApplicationContext context) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(engine(context).status().problems())
                        .extracting(Problem::kind)
                        .contains("rebuild_incomplete"));
    }

    private static void meet(CyclicBarrier barrier) {
        try {
            barrier.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (Exception failure) {
            throw new IllegalStateException("the other replica did not arrive", failure);
        }
    }

    private void ageByEightDays() {
        database.execute("update fanout.log set committed_at = committed_at - interval '8 days';"
                + " update fanout.event set occurred_at = occurred_at - interval '8 days'");
    }

    private void awaitRows(String table, long rows) {
        await().atMost(TIMEOUT).until(() -> database.number("select count(*) from " + table) == rows);
    }

    private List<String> policies() {
        return database.column("select concat_ws(' ', name, history) from fanout.stream");
    }

    private static Placed order(String id) {
        return new Placed("acme", id);
    }

    private static void assertRows(ApplicationContext context, String... ids) {
        Drained.await(engine(context), TIMEOUT);
        assertThat(ROWS).containsExactlyInAnyOrder(ids);
        assertThat(engine(context).status().problems()).isEmpty();
    }

    private static void publish(ApplicationContext context, Object... events) {
        for (Object event : events) {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> context.publishEvent(event));
        }
        Drained.await(engine(context), TIMEOUT);
    }

    private ApplicationContextRunner shop(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withPropertyValues("fanout.reconcile-interval=100ms") // a retention pass follows 60 of these
                .withUserConfiguration(Mails.class)
                .withUserConfiguration(beans);
    }
}
