// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.annotation.AliasFor;

@FanoutTest
class ProjectionAttributesTest {

    @FanoutProjection(name = "separate", stream = "orders", transactional = true, transactionPerEvent = true)
    static class Separate {
        final Set<Long> transactions = ConcurrentHashMap.newKeySet();

        @OnEvent("order.placed")
        void on(Event event, Connection tx) throws SQLException {
            try (var statement = tx.createStatement();
                    var row = statement.executeQuery("select txid_current()")) {
                row.next();
                transactions.add(row.getLong(1));
            }
        }
    }

    @FanoutProjection(name = "hanging", stream = "orders", timeout = "100ms")
    static class Hanging {
        final CountDownLatch interrupted = new CountDownLatch(1);

        @OnEvent("order.paid")
        void on(Event event) {
            try {
                interrupted.await();
            } catch (InterruptedException expected) {
                interrupted.countDown();
            }
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @FanoutProjection(name = "aliased", stream = "orders")
    @interface Limited {
        @AliasFor(annotation = FanoutProjection.class, attribute = "timeout")
        String limit() default "";

        @AliasFor(annotation = FanoutProjection.class)
        boolean transactionPerEvent() default false;
    }

    @Limited(limit = "soon")
    static class AliasedTimeout extends Plain {}

    @Limited(transactionPerEvent = true)
    static class AliasedExternal extends Plain {}

    static class Plain {
        @OnEvent("order.placed")
        void on(Event event) {}
    }

    @FanoutProjection(name = "external", stream = "orders", transactionPerEvent = true)
    static class External {
        @OnEvent("order.placed")
        void on(Event event) {}
    }

    @Test
    void a_projection_has_its_own_timeout_or_a_transaction_per_event(TestDatabase database) {
        runner(database.pool(6), Separate.class, Hanging.class)
                .withPropertyValues("fanout.handler-timeout=10m")
                .run(context -> {
                    Append events = Append.to("order", "1").event("order.paid", 0);
                    for (int i = 0; i < 20; i++) {
                        events = events.event("order.placed", i);
                    }
                    assertThat(engine(context).awaitApplied("separate", append(context, events), TIMEOUT))
                            .isEqualTo(Applied.APPLIED);

                    assertThat(context.getBean(Separate.class).transactions).hasSize(20);
                    CountDownLatch interrupted = context.getBean(Hanging.class).interrupted;
                    assertThat(interrupted.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                            .isTrue();
                });
    }

    @ParameterizedTest
    @ValueSource(classes = {External.class, AliasedExternal.class})
    void a_transaction_per_event_needs_a_transactional_projection(Class<?> bean, TestDatabase database) {
        runner(database.pool(6), bean)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("set transactional = true, or remove transactionPerEvent"));
    }

    @FanoutProjection(name = "strict", stream = "orders", strictOrder = true, concurrency = "2")
    static class StrictAndConcurrent extends Plain {}

    @FanoutEvent(type = "note.added", entity = "note", id = "id")
    record NoteAdded(String id) {}

    static class StrictHandler {
        @FanoutHandler(value = "notes", strictOrder = true, concurrency = "${calls:}")
        void on(NoteAdded event) {}
    }

    @ParameterizedTest
    @ValueSource(classes = {StrictAndConcurrent.class, StrictHandler.class})
    void a_strict_order_excludes_concurrency(Class<?> bean, TestDatabase database) {
        runner(database.pool(6), bean)
                .withPropertyValues("calls=2")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("strictOrder() and concurrency 2"));
    }

    @Test
    void a_strict_handler_runs_one_call_at_a_time_by_default(TestDatabase database) {
        runner(database.pool(6), StrictHandler.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void an_alias_sets_the_timeout(TestDatabase database) {
        runner(database.pool(6), AliasedTimeout.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("correct the attribute timeout"));
    }
}
