// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Checks the calls, the refusals and the AOT hints that belong to {@code maxAttempts} and {@code fallback}. */
@FanoutTest
@Tag("long")
class FallbackDeclarationTest {

    private static final String ORDERS = "fanout.streams.orders.entities=order";

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Missing {
        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "${limit:3}", fallback = "failed", joins = "${joins:}")
        public void charge(Placed order) {}
    }

    static class Valid extends Missing {
        public void failed(Placed order, String cause) {}
    }

    static class TakesException extends Missing {
        public void failed(Placed order, Exception cause) {}
    }

    static class ReturnsValue extends Missing {
        public boolean failed(Placed order, String cause) {
            return true;
        }
    }

    static class Static extends Missing {
        public static void failed(Placed order, String cause) {}
    }

    static class Final extends Missing {
        public final void failed(Placed order, String cause) {}
    }

    static class Asynchronous extends Missing {
        @Async
        public void failed(Placed order, String cause) {}
    }

    static class Suspending extends Missing {
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void failed(Placed order, String cause) {}
    }

    static class Isolated extends Missing {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void failed(Placed order, String cause) {}
    }

    static class OneOfTwo extends Valid {
        @Transactional
        @FanoutHandler("charge")
        public void paid(Paid order) {}
    }

    static class TwoLimits extends Valid {
        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "4", fallback = "failed")
        public void paid(Paid order) {}

        public void failed(Paid order, String cause) {}
    }

    static class Strict {
        @FanoutHandler(value = "charge", maxAttempts = "3", strictOrder = true)
        void charge(Placed order) {}
    }

    static class Mails {
        @FanoutHandler(value = "confirmation", maxAttempts = "${mails:}")
        void confirm(Placed order) {}

        @FanoutHandler(value = "receipt", maxAttempts = "${mails:}")
        void receipt(Paid order) {}
    }

    static class Hinted {
        @FanoutHandler(value = "charge", maxAttempts = "3", fallback = "failed")
        void charge(Placed order) {}

        void failed(Placed order, String cause) {}
    }

    @FanoutProjection(name = "charge", stream = "orders", maxAttempts = "1", fallback = "failed")
    static class Incomplete {
        final List<String> fallen = new CopyOnWriteArrayList<>();

        @OnEvent
        public void placed(Placed order) {
            throw new IllegalStateException("declined");
        }

        @OnEvent
        public void paid(Paid order, Event event) {
            throw new IllegalStateException("refused");
        }

        public void failed(Placed order, String cause) {
            fallen.add("placed " + order.id() + ": " + cause);
        }
    }

    @FanoutProjection(name = "charge", stream = "orders", maxAttempts = "1", fallback = "failed")
    static class Annotated extends Incomplete {
        void failed(Paid order, Event event, String cause) {
            fallen.add("paid " + order.id() + ": " + cause);
        }
    }

    @FanoutProjection(name = "charge", stream = "orders", maxAttempts = "1", fallback = "failed")
    static class Implementing implements TransactionalProjection<Connection> {
        final List<String> fallen = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event, Connection tx) {
            throw new IllegalStateException("declined");
        }

        public void failed(Event event, Connection tx, String cause) throws SQLException {
            fallen.add(event.type() + " " + tx.getAutoCommit());
        }
    }

    private final HikariDataSource pool;

    FallbackDeclarationTest(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                Arguments.of(Missing.class, "", "void failed(Placed, String), which Missing lacks; add it"),
                Arguments.of(TakesException.class, "", "the exception itself is not stored"),
                Arguments.of(ReturnsValue.class, "", "lacks; return void"),
                Arguments.of(Static.class, "", "failed(Placed, String): a Spring proxy cannot intercept"),
                Arguments.of(Final.class, "", "failed(Placed, String): the bean's proxy cannot override"),
                Arguments.of(Asynchronous.class, "", "failed(Placed, String): with @Async"),
                Arguments.of(Suspending.class, "", "which NOT_SUPPORTED and NEVER exclude"),
                Arguments.of(Isolated.class, "", "failed(Placed, String): a transactional handler runs at READ"),
                Arguments.of(OneOfTwo.class, "", "only one of them has a fallback"),
                Arguments.of(TwoLimits.class, "", "they differ in maxAttempts"),
                Arguments.of(Valid.class, "limit=", "add maxAttempts"),
                Arguments.of(Valid.class, "limit=0", "1 to 50; correct the attribute maxAttempts"),
                Arguments.of(Valid.class, "limit=51", "1 to 50; correct the attribute maxAttempts"),
                Arguments.of(Valid.class, "joins=true", "maxAttempts and joins(true)"),
                Arguments.of(Incomplete.class, ORDERS, "void failed(Paid, Event, String), which Incomplete lacks"),
                Arguments.of(Strict.class, "", "maxAttempts and strictOrder()"));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void a_declaration_that_cannot_hold_fails_the_start(Class<?> bean, String property, String message) {
        application(bean)
                .withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void a_projection_falls_back_to_the_overload_of_the_method_that_failed() {
        application(Annotated.class).withPropertyValues(ORDERS).run(context -> {
            placeAndPay((Fanout<?>) context.getBean(Fanout.class));

            await().untilAsserted(() -> assertThat(context.getBean(Annotated.class).fallen)
                    .containsExactly(
                            "placed 7: java.lang.IllegalStateException: declined",
                            "paid 7: java.lang.IllegalStateException: refused"));
        });
    }

    @Test
    void a_projection_that_implements_the_interface_falls_back_in_the_deliverys_transaction() {
        application(Implementing.class).withPropertyValues(ORDERS).run(context -> {
            placeAndPay((Fanout<?>) context.getBean(Fanout.class));

            await().untilAsserted(() -> assertThat(context.getBean(Implementing.class).fallen)
                    .containsExactly("order.placed false", "order.paid false"));
        });
    }

    private static <T> void placeAndPay(Fanout<T> fanout) throws Exception {
        for (String type : List.of("order.placed", "order.paid")) {
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to(EntityRef.of("order", "7")).event(type, new Placed("7"))));
        }
    }

    @Test
    void aot_processing_registers_the_fallback_of_a_projection() {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, Annotated.class);

        assertThat(Objects.requireNonNull(hints.reflection().getTypeHint(Annotated.class))
                        .methods())
                .anyMatch(method -> method.getName().equals("failed"));
    }

    @Test
    void aot_processing_registers_the_fallback() {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, Hinted.class);

        assertThat(Objects.requireNonNull(hints.reflection().getTypeHint(Hinted.class))
                        .methods())
                .anyMatch(method -> method.getName().equals("failed"));
    }

    private ApplicationContextRunner application(Class<?> bean) {
        return Applications.runner(pool, Transactions.class, bean)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class));
    }
}
