// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Checks the attribute {@code joins} of both annotations. Each price fails as if its table were missing. */
@FanoutTest
@Tag("long")
class JoinsAttributeTest {

    private static final AtomicInteger FAILURES = new AtomicInteger();
    private static final AtomicInteger ORDERS = new AtomicInteger();

    @FanoutEvent(type = "order.priced", entity = "product", id = "id")
    record Priced(String id) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Handler {
        @Transactional
        @FanoutHandler(value = "values", joins = "${joins:}", concurrency = "${calls:}")
        public void on(Priced price) throws SQLException {
            throw missingTable();
        }

        @Transactional
        @FanoutHandler("values")
        public void on(Placed order) {
            ORDERS.incrementAndGet();
        }
    }

    @FanoutProjection(
            name = "values",
            stream = "orders",
            transactional = true,
            joins = "${joins:}",
            concurrency = "${calls:1}")
    static class Projection {
        @OnEvent("order.priced")
        void priced(Event event, Connection tx) throws SQLException {
            throw missingTable();
        }

        @OnEvent("order.placed")
        void placed(Event event, Connection tx) {
            ORDERS.incrementAndGet();
        }
    }

    static class PlainHandler {
        @FanoutHandler(value = "values", joins = "true")
        void on(Placed order) {}
    }

    @FanoutProjection(name = "values", stream = "orders", joins = "true")
    static class PlainProjection {
        @OnEvent("order.placed")
        void on(Event event) {}
    }

    static class StrictHandler {
        @FanoutHandler(value = "values", joins = "false", strictOrder = true)
        void on(Placed order) {}
    }

    @FanoutProjection(name = "values", stream = "orders", joins = "false", strictOrder = true)
    static class StrictProjection extends PlainProjection {}

    static class ContradictoryHandler {
        @FanoutHandler(value = "values", joins = "true")
        void on(Priced price) {}

        @FanoutHandler(value = "values", joins = "false")
        void on(Placed order) {}
    }

    private final HikariDataSource pool;

    JoinsAttributeTest(TestDatabase database) {
        FAILURES.set(0);
        ORDERS.set(0);
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {Handler.class, Projection.class})
    void true_holds_the_partition(Class<?> bean) {
        application(bean, "joins=true").run(context -> {
            sell(context);

            await().atMost(TIMEOUT).until(() -> FAILURES.get() > 3);
            assertThat(ORDERS).hasValue(0);
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Handler.class, Projection.class})
    void false_lets_an_order_pass_without_a_warning(Class<?> bean) {
        application(bean, "joins=FALSE").run(context -> {
            sell(context);

            await().atMost(TIMEOUT).until(() -> ORDERS.get() > 0);
            int failures = FAILURES.get();
            await().atMost(TIMEOUT).until(() -> FAILURES.get() > failures);
            assertThat(Applications.engine(context).status().problems())
                    .noneMatch(problem -> problem.kind().equals("order_broken"));
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Handler.class, Projection.class})
    void an_empty_placeholder_declares_nothing(Class<?> bean) {
        application(bean, "calls=2").run(context -> assertThat(context).hasNotFailed());
    }

    static Stream<Arguments> refusals() {
        return Stream.concat(
                Stream.of(Handler.class, Projection.class)
                        .flatMap(bean -> Stream.of(
                                Arguments.of(bean, "joins=maybe", "'maybe' is neither true nor false"),
                                Arguments.of(bean, "joins=maybe", "correct the attribute joins"),
                                Arguments.of(bean, "joins=true calls=2", "joins(true) and concurrency 2"),
                                Arguments.of(
                                        bean,
                                        "joins=true fanout.streams.orders.partitions=2",
                                        "whose partitions keep no order across entities"))),
                Stream.of(
                        Arguments.of(PlainHandler.class, "", "joins(true), but has no transaction"),
                        Arguments.of(PlainProjection.class, "", "joins(true), but has no transaction"),
                        Arguments.of(StrictHandler.class, "", "strictOrder() and joins(false)"),
                        Arguments.of(StrictProjection.class, "", "strictOrder() and joins(false)"),
                        Arguments.of(ContradictoryHandler.class, "", "they differ in joins")));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void a_declaration_that_cannot_hold_is_refused(Class<?> bean, String properties, String message) {
        application(bean, properties.split(" ", -1))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    private ApplicationContextRunner application(Class<?> bean, String... properties) {
        return Applications.runner(pool, Transactions.class, bean)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withPropertyValues("fanout.streams.orders.entities=order,product")
                .withPropertyValues(properties);
    }

    private static void sell(ApplicationContext context) throws Exception {
        Applications.append(context, Append.to("product", "p").event("order.priced", new Priced("p")));
        Applications.append(context, Append.to("order", "o").event("order.placed", new Placed("o")));
    }

    private static SQLException missingTable() {
        FAILURES.incrementAndGet();
        return new SQLException("the table is missing", "42P01");
    }
}
