// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import kotlin.coroutines.Continuation;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Transactional;

@FanoutTest
@Tag("long")
class HandlerMistakesTest {

    private final TestDatabase database;

    HandlerMistakesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                arguments(UnknownStream.class, "declare stream 'order'"),
                arguments(NoHandler.class, "add an @OnEvent method"),
                arguments(Stray.class, "method on(): fanout would never call it"),
                arguments(SameType.class, "method other(): on() also handles 'a'"),
                arguments(NoType.class, "method on(String): @OnEvent names no event type"),
                arguments(BadPattern.class, "method on(): invalid type pattern"),
                arguments(BadReturn.class, "return void or Outcome"),
                arguments(TwoPayloads.class, "more than one payload"),
                arguments(Primitive.class, "use the wrapper class"),
                arguments(Batch.class, "implement Projection"),
                arguments(NoTransaction.class, "set transactional = true"),
                arguments(NoQueue.class, "take the Event instead"),
                arguments(Private.class, "remove the modifier"),
                arguments(Static.class, "remove the modifier"),
                arguments(Asynchronous.class, "remove @Async"),
                arguments(Suspending.class, "remove suspend"),
                arguments(BadReset.class, "method empty(String): an @OnReset method must"),
                arguments(Both.class, "either the interface or the annotations"),
                arguments(WrongHandle.class, "TransactionalProjection<java.sql.Connection>"),
                arguments(Gated.class, "remove selfGated"),
                arguments(RetriesWithoutStream.class, "retrySchedule belongs to the queue's declaration"),
                arguments(BackOffWithoutStream.class, "backOffByInstance belongs to the queue's declaration"),
                arguments(BadDelay.class, "correct the attribute delay"),
                arguments(Unresolved.class, "placeholder 'threads'"),
                arguments(TypedFilter.class, "methods select the event types"),
                arguments(Final.class, "make it public and not final"),
                arguments(Hidden.class, "declare it in an interface"),
                arguments(UnknownQueue.class, "set stream to declare the queue"),
                arguments(UnknownSharedQueue.class, "set stream to declare the queue"),
                arguments(FilteredInstances.class, "to their InstanceSpec"),
                arguments(BadLease.class, "correct the attribute lease"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void aMistakeFailsTheStartAndNamesTheBean(Class<?> bean, String message) {
        assertRefused(
                runner(database.dataSource(), AnnotatedProjectionTest.Transactions.class, bean),
                bean.getName(),
                message);
    }

    @Test
    void twoBeansCannotShareAName() {
        assertRefused(
                runner(database.dataSource(), View.class).withBean("second", View.class),
                "bean 'second'",
                "also uses the name 'view'");
    }

    @Test
    void aBeanCannotTakeTheNameOfACustomizersChild() {
        FanoutCustomizer queue =
                builder -> builder.child("view", child -> child.of("orders").queue());
        assertRefused(
                runner(database.dataSource(), View.class).withBean(FanoutCustomizer.class, () -> queue),
                View.class.getName(),
                "two children are named 'view'");
    }

    @Test
    void twoConsumersCannotShareAnInstance() {
        assertRefused(
                runner(database.dataSource(), UnknownQueue.class).withBean("second", UnknownQueue.class),
                "bean 'second'",
                "its own instance or queue");
    }

    @Test
    void aBeanMethodMustDeclareTheClassThatHasTheHandlers() {
        assertRefused(
                runner(database.dataSource(), Narrow.class),
                "bean 'view'",
                "method other()",
                "return type of the @Bean method");
    }

    @Test
    void anApplicationsOwnEngineMustApplyTheCustomizers() {
        assertRefused(
                runner(database.dataSource(), View.class)
                        .withBean(
                                Fanout.class,
                                () -> Fanout.builder(PostgresStore.of(database.dataSource()))
                                        .build()),
                "apply every FanoutCustomizer");
    }

    @Test
    void anApplicationsOwnEngineMustJoinSpringsTransactions() {
        assertRefused(
                runner(database.dataSource(), AnnotatedProjectionTest.Table.class, OwnEngine.class)
                        .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class)),
                "apply every PostgresStoreCustomizer");
    }

    static class OwnEngine {
        @Bean
        Fanout<Connection> ownFanout(DataSource dataSource, ObjectProvider<FanoutCustomizer> customizers) {
            FanoutBuilder<Connection> builder =
                    Fanout.builder(PostgresStore.of(dataSource)).stream("orders", stream -> stream.entities("order"));
            customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
            return builder.build();
        }
    }

    private static void assertRefused(ApplicationContextRunner runner, String... parts) {
        runner.run(context -> {
            assertThat(context).hasFailed();
            assertThat(NestedExceptionUtils.getMostSpecificCause(Objects.requireNonNull(context.getStartupFailure())))
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll(parts);
        });
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        @OnEvent("a")
        void on() {}
    }

    static class Narrow {
        @Bean
        @FanoutProjection(name = "view", stream = "orders")
        Stray view(Fanout<Connection> fanout) {
            return new Wider();
        }
    }

    static class Wider extends Stray {
        @OnEvent("b")
        void other() {}
    }

    @FanoutProjection(name = "view", stream = "order")
    static class UnknownStream {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class NoHandler {}

    static class Stray {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class SameType {
        @OnEvent("a")
        void on() {}

        @OnEvent({"b", "a"})
        void other() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class NoType {
        @OnEvent
        void on(String payload) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class BadPattern {
        @OnEvent("a*")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class BadReturn {
        @OnEvent("a")
        boolean on() {
            return true;
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class TwoPayloads {
        @OnEvent("a")
        void on(String one, Long two) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Primitive {
        @OnEvent("a")
        void on(int payload) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Batch {
        @OnEvent("a")
        void on(List<Event> events) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class NoTransaction {
        @OnEvent("a")
        void on(Connection tx) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class NoQueue {
        @OnEvent("a")
        void on(Queue.Item item) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Static {
        @OnEvent("a")
        static void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Private {
        @OnEvent("a")
        @SuppressWarnings("unused")
        private void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Asynchronous {
        @Async
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class BadReset {
        @OnEvent("a")
        void on() {}

        @OnReset
        void empty(String table) {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Both implements Projection {
        @OnEvent("a")
        void on() {}

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class WrongHandle implements TransactionalProjection<String> {
        @Override
        public Outcome apply(Event event, String tx) {
            return Outcome.applied();
        }
    }

    @FanoutProjection(name = "view", stream = "orders", transactional = true, selfGated = true)
    static class Gated {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders", delay = "soon")
    static class BadDelay {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders", concurrency = "${threads}")
    static class Unresolved {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders", filter = "{\"type\": \"b\"}")
    static class TypedFilter {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Final {
        @Transactional
        @OnEvent("a")
        void on() {}

        @OnEvent("b")
        final void other() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Hidden implements Runnable {
        @OnEvent("a")
        void on() {}

        @Override
        @Transactional
        public void run() {}
    }

    @FanoutConsumer(queue = "mail", retrySchedule = "5m")
    static class RetriesWithoutStream {
        @OnEvent("a")
        void on() {}
    }

    @FanoutConsumer(queue = "mail", backOffByInstance = true)
    static class BackOffWithoutStream {
        @OnEvent("a")
        void on() {}
    }

    @FanoutConsumer(queue = "mail")
    static class UnknownQueue {
        @OnEvent("a")
        void on() {}
    }

    @FanoutConsumer(queue = "mail", instance = "*")
    static class UnknownSharedQueue {
        @OnEvent("a")
        void on() {}
    }

    @FanoutConsumer(queue = "mail", stream = "orders", instance = "*", fromBeginning = true)
    static class FilteredInstances {
        @OnEvent("a")
        void on() {}
    }

    @FanoutConsumer(queue = "mail", stream = "orders", lease = "2d")
    static class BadLease {
        @OnEvent("a")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Suspending {
        /** The signature that Kotlin compiles {@code suspend fun on(payload: String)} to. */
        @OnEvent("a")
        Object on(String payload, Continuation<Object> continuation) {
            return payload;
        }
    }
}
