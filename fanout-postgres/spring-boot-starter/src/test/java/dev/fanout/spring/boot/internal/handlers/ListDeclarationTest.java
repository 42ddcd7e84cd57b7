// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.ListApplications.deliver;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.example.carts.CartEvents;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Bookings;
import dev.fanout.spring.boot.internal.handlers.ListApplications.OrderEvent;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Paid;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Placed;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Checks the signatures and attributes of a {@code @FanoutHandler} that takes a list, and its AOT hints. */
@FanoutTest
@Tag("long")
class ListDeclarationTest {

    static class Attributes {
        @FanoutHandler(
                value = "totals",
                maxBatch = "${max:}",
                concurrency = "${concurrency:}",
                maxAttempts = "${attempts:}")
        void add(List<Placed> orders) {}
    }

    static class LimitOnAnotherMethod extends Attributes {
        @FanoutHandler(value = "totals", maxAttempts = "3", fallback = "failed")
        void pay(Paid order) {}

        void failed(Paid order, String cause) {}
    }

    static class Fallback {
        @FanoutHandler(value = "totals", maxAttempts = "3", fallback = "failed")
        void add(List<Placed> orders) {}
    }

    static class RequiresNew {
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @FanoutHandler("totals")
        public void add(List<Placed> orders) {}
    }

    static class Strict {
        @FanoutHandler(value = "totals", strictOrder = true)
        void add(List<Placed> orders) {}
    }

    static class Returns {
        @FanoutHandler("totals")
        Outcome add(List<Placed> orders) {
            return Outcome.applied();
        }
    }

    static class TakesSet {
        @FanoutHandler("totals")
        void add(Set<Placed> orders) {}
    }

    static class TakesArray {
        @FanoutHandler("totals")
        void add(Placed[] orders) {}
    }

    static class OnlyEvents {
        @FanoutHandler("totals")
        void add(List<Event> events) {}
    }

    static class OneEvent {
        @FanoutHandler("totals")
        void add(List<Placed> orders, Event event) {}
    }

    static class TwoLists {
        @FanoutHandler("totals")
        void add(List<Placed> orders, List<Paid> payments) {}
    }

    static class NoEventClass {
        @FanoutHandler("totals")
        void add(List<String> orders) {}
    }

    static class ConnectionWithoutTransaction {
        @FanoutHandler("totals")
        void add(List<Placed> orders, Connection tx) {}
    }

    static class SingleWithMaxBatch {
        @FanoutHandler(value = "totals", maxBatch = "10")
        void add(Placed order) {}
    }

    static class Carts {
        @Autowired
        Bookings bookings;

        @FanoutHandler("carts")
        void on(List<String> cart) {
            bookings.calls.add(cart);
        }
    }

    static class Hinted {
        @FanoutHandler("totals")
        void add(List<OrderEvent> events) {}
    }

    static class HintedInKotlin {
        @FanoutHandler("totals")
        void add(List<? extends OrderEvent> events) {}
    }

    private final HikariDataSource pool;

    ListDeclarationTest(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    static Stream<Arguments> refusals() {
        String limit = "the handler 'totals' takes a list, but maxAttempts counts the calls of each event";
        String parameters = "its parameters do not fit a list of events";
        return Stream.of(
                arguments(Attributes.class, "attempts=3", limit),
                arguments(LimitOnAnotherMethod.class, "", limit),
                arguments(Fallback.class, "", limit),
                arguments(Attributes.class, "concurrency=2", "takes a list, but a concurrency above 1"),
                arguments(Attributes.class, "max=0", "maxBatch must be at least 1"),
                arguments(SingleWithMaxBatch.class, "", "needs a method that takes a List"),
                arguments(RequiresNew.class, "", "takes a list, but REQUIRES_NEW gives each event its own"),
                arguments(Strict.class, "", "remove strictOrder, or add @Transactional"),
                arguments(Returns.class, "", "one result cannot stand for a list of events"),
                arguments(TakesSet.class, "", "take a java.util.List of them"),
                arguments(TakesArray.class, "", "take a java.util.List of them"),
                arguments(OnlyEvents.class, "", parameters),
                arguments(OneEvent.class, "", parameters),
                arguments(TwoLists.class, "", parameters),
                arguments(NoEventClass.class, "", "java.lang.String would never arrive; add @FanoutEvent"),
                arguments(ConnectionWithoutTransaction.class, "", "only a transactional projection receives"));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void a_declaration_that_cannot_hold_fails_the_start(Class<?> bean, String property, String message) {
        runner(pool, bean, property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void a_list_that_an_event_class_implements_stands_for_that_event() {
        CartEvents.Filled cart = new CartEvents.Filled();
        cart.addAll(List.of("tea", "milk"));

        runner(pool, Carts.class)
                .withUserConfiguration(CartEvents.class)
                .run(context ->
                        assertThat(deliver(context, List.of(cart)).calls).isEqualTo(List.of(List.of("tea", "milk"))));
    }

    @ParameterizedTest
    @ValueSource(classes = {Hinted.class, HintedInKotlin.class})
    void aot_processing_registers_each_event_class_of_the_list(Class<?> bean) {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, bean);

        assertThat(RuntimeHintsPredicates.reflection().onType(Placed.class)).accepts(hints);
        assertThat(RuntimeHintsPredicates.reflection().onType(Paid.class)).accepts(hints);
    }
}
