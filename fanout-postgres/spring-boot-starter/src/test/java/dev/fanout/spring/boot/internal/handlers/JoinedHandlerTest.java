// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Rebuild;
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
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a transactional handler that joins five entity types to sum revenue by country. */
@FanoutTest
@Tag("long")
@Tag("core")
class JoinedHandlerTest {

    private static final String HANDLER = "revenue";

    enum Streams {
        DECLARED,
        DEFAULT
    }

    sealed interface Sale {}

    @FanoutEvent(type = "customer.saved", entity = "customer", id = "id")
    record Customer(int id, String country) implements Sale {}

    @FanoutEvent(type = "customer.deleted", entity = "customer", id = "id", deleted = true)
    record CustomerDeleted(int id) implements Sale {}

    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id")
    record Invoice(int id, int customer, int cents) implements Sale {}

    @FanoutEvent(type = "product.priced", entity = "product", id = "id")
    record Price(int id, int cents) implements Sale {}

    @FanoutEvent(type = "order.opened", entity = "order", id = "id")
    record Order(int id, String country) implements Sale {}

    @FanoutEvent(type = "line.added", entity = "line", id = "id")
    record Line(int id, int order, int product) implements Sale {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    record Tables(JdbcTemplate jdbc, List<Sale> failures) {
        void apply(Sale sale) {
            if (sale instanceof Customer customer) {
                jdbc.update(
                        "insert into customer values (?, ?) on conflict (id) do update set country = excluded.country",
                        customer.id(),
                        customer.country());
            } else if (sale instanceof CustomerDeleted deleted) {
                jdbc.update("delete from customer where id = ?", deleted.id());
            } else if (sale instanceof Invoice invoice) {
                jdbc.update(
                        "insert into revenue select country, ? from customer where id = ?",
                        invoice.cents(),
                        invoice.customer());
            } else if (sale instanceof Price price) {
                jdbc.update(
                        "insert into product values (?, ?) on conflict (id) do update set cents = excluded.cents",
                        price.id(),
                        price.cents());
            } else if (sale instanceof Order order) {
                jdbc.update("insert into orders values (?, ?)", order.id(), order.country());
            } else if (sale instanceof Line line) {
                jdbc.update(
                        "insert into revenue select country, cents from orders o, product p where o.id = ? and p.id = ?",
                        line.order(),
                        line.product());
            }
            if (failures.remove(sale)) {
                throw new IllegalStateException("a planned failure");
            }
        }

        @OnReset(HANDLER)
        void reset() {
            jdbc.execute("truncate customer, product, orders, revenue");
        }
    }

    static class Revenue {
        private final Tables tables;

        Revenue(Tables tables) {
            this.tables = tables;
        }

        @Transactional
        @FanoutHandler(HANDLER)
        public void on(Sale sale) {
            tables.apply(sale);
        }
    }

    static class StrictRevenue {
        private final Tables tables;

        StrictRevenue(Tables tables) {
            this.tables = tables;
        }

        @Transactional
        @FanoutHandler(value = HANDLER, strictOrder = true)
        public void on(Sale sale) {
            tables.apply(sale);
        }
    }

    private final List<Sale> failures = new CopyOnWriteArrayList<>();
    private final TestDatabase database;
    private final HikariDataSource pool;

    JoinedHandlerTest(TestDatabase database) {
        database.reset();
        database.execute("""
                drop table if exists customer, product, orders, revenue;
                create table customer (id int primary key, country text);
                create table product (id int primary key, cents int);
                create table orders (id int primary key, country text);
                create table revenue (country text, cents int)""");
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @ParameterizedTest
    @EnumSource
    void a_rebuild_counts_an_invoice_for_the_country_that_its_customer_had(Streams streams) {
        application(streams, Revenue.class).run(context -> {
            commitEach(context, new Customer(1, "BR"), new Invoice(1, 1, 100), new Customer(1, "PT"));
            commitEach(context, new Customer(2, "DE"), new Invoice(2, 2, 200), new CustomerDeleted(2));

            assertLiveAndRebuilt(context, "BR=100", "DE=200");
        });
    }

    @ParameterizedTest
    @EnumSource
    void a_rebuild_values_an_order_at_the_price_that_its_product_had(Streams streams) {
        application(streams, Revenue.class).run(context -> {
            for (int step = 1; step <= 3; step++) {
                commitEach(context, new Price(1, step * 1_000));
                for (int id = step * 10; id < step * 10 + 10; id++) {
                    commitEach(context, new Order(id, "BR"), new Line(id, id, 1));
                }
            }

            assertLiveAndRebuilt(context, "BR=60000");
        });
    }

    @ParameterizedTest
    @EnumSource
    void a_failed_invoice_follows_the_customer_that_was_rolled_back_with_it(Streams streams) {
        application(streams, Revenue.class)
                .run(context -> assertBacklogSurvivesFailureOf(context, new Invoice(3, 3, 100), 1));
    }

    @ParameterizedTest
    @EnumSource
    void publishing_at_the_commit_delivers_an_order_before_its_line(Streams streams) {
        application(streams, Revenue.class)
                .withPropertyValues("fanout.publish=at-commit")
                .run(context -> {
                    commitEach(context, new Price(1, 1));
                    for (int id = 0; id < 150; id++) {
                        commit(context, List.of(new Order(id, "BR"), new Line(id, id, 1)));
                    }

                    assertLiveAndRebuilt(context, "BR=150");
                });
    }

    @ParameterizedTest
    @CsvSource({"DECLARED, 1", "DECLARED, 2", "DEFAULT, 2"})
    void an_invoice_waits_for_its_failed_customer_in_a_strict_order(Streams streams, int times) {
        application(streams, StrictRevenue.class)
                .run(context -> assertBacklogSurvivesFailureOf(context, new Customer(3, "BR"), times));
    }

    /** The default stream is named after the handler's first entity type. A rebuild needs its whole history. */
    private ApplicationContextRunner application(Streams streams, Class<?> handler) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withBean(Tables.class, () -> new Tables(new JdbcTemplate(pool), failures))
                .withPropertyValues(
                        streams == Streams.DECLARED
                                ? "fanout.streams.sales.entities=customer,invoice,product,order,line"
                                : "fanout.streams.customer.history=all")
                .withUserConfiguration(Transactions.class, handler);
    }

    private static void commitEach(ApplicationContext context, Sale... sales) {
        for (Sale sale : sales) {
            commit(context, List.of(sale));
        }
    }

    private static void commit(ApplicationContext context, List<Sale> sales) {
        new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                .executeWithoutResult(status -> sales.forEach(context::publishEvent));
    }

    private void assertBacklogSurvivesFailureOf(ConfigurableApplicationContext context, Sale sale, int times) {
        context.stop();
        for (int id = 1; id <= 10; id++) {
            commitEach(context, new Customer(id, "BR"), new Invoice(id, id, 100));
        }
        failures.addAll(Collections.nCopies(times, sale));
        context.start();

        assertThat(rows(context)).containsExactly("BR=1000");
        assertThat(failures).isEmpty();
    }

    private void assertLiveAndRebuilt(ApplicationContext context, String... expected) {
        assertThat(rows(context)).as("live").containsExactly(expected);
        assertThat(Applications.rebuild(context, HANDLER).state()).isEqualTo(Rebuild.State.DONE);
        assertThat(rows(context)).as("rebuilt").containsExactly(expected);
    }

    private List<String> rows(ApplicationContext context) {
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
        return database.column("select country || '=' || sum(cents) from revenue group by country order by country");
    }
}
