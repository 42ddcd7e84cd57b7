// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Inspector;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Transactional;

/** Tests what jobs, projections and subscribers that name no stream may declare. */
@FanoutTest
@Tag("long")
class InferredStreamRulesTest {
    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();

    sealed interface Change {}

    @FanoutEvent(type = "car.sold", entity = "car", id = "id")
    record CarSold(String id) implements Change {}

    @FanoutEvent(type = "bike.sold", entity = "bike", id = "id")
    record BikeSold(String id) implements Change {}

    static class Job {
        @FanoutConsumer(value = "exports", lease = "10s")
        void run(Order order) {}
    }

    static class SealedJob {
        @FanoutConsumer("${queue:sales}")
        @Transactional
        public void run(Change change) {
            HANDLED.add(change.toString());
        }
    }

    static class BeanForm {
        @Bean
        @FanoutConsumer(value = "raw", filter = "{\"type\": \"order.*\"}", stream = "order")
        ConsumerSpec.Handler raw() {
            return item -> {
                HANDLED.add("raw " + item.event().entity().id());
                return Outcome.applied();
            };
        }
    }

    static class SameType {
        @FanoutConsumer("exports")
        void again(Order order) {}
    }

    static class OtherLease {
        @FanoutConsumer(value = "exports", lease = "20s")
        void run(Customer customer) {}
    }

    @FanoutConsumer("exports")
    static class SameInstance {
        @OnEvent
        void run(Customer customer) {}
    }

    static class Asynchronous {
        @Async
        @FanoutConsumer("other")
        void run(Order order) {}
    }

    static class Listening {
        @EventListener
        @FanoutConsumer("other")
        void run(Order order) {}
    }

    static class TakesList {
        @FanoutConsumer("other")
        void run(List<Order> orders) {}
    }

    static class TakesConnection {
        @FanoutConsumer("other")
        void run(Order order, Connection tx) {}
    }

    static class TakesNoEvent {
        @FanoutConsumer("other")
        void run(Event event) {}
    }

    @FanoutConsumer(value = "other", queue = "other")
    static class TwoNames extends SameInstance {}

    @FanoutConsumer(queue = "other")
    static class Undeclared extends SameInstance {}

    static class Hidden {
        @Bean
        @Lazy
        Object hidden() {
            return new SealedJob();
        }
    }

    @FanoutProjection(name = "view")
    static class AnyType {
        @OnEvent("*")
        void on(Event event) {}
    }

    @FanoutProjection(name = "view")
    static class UnknownType {
        @OnEvent
        void on(Order order) {}

        @OnEvent("parcel.sent")
        void on(Event event) {}
    }

    @FanoutProjection(name = "view")
    static class OrderView {
        @OnEvent
        void on(Order order) {
            HANDLED.add(order.id());
        }

        @OnReset
        void reset() {
            HANDLED.clear();
        }
    }

    @FanoutProjection(name = "view")
    static class WiderView extends OrderView {
        @OnEvent
        void on(Customer customer) {
            HANDLED.add(customer.id());
        }
    }

    abstract static class Cache {
        void clear() {}
    }

    static class OrderCache extends Cache {
        @FanoutSubscriber(onGap = "clear")
        void on(Order order) {
            HANDLED.add(order.id());
        }
    }

    static class SpanningCache extends Cache {
        @FanoutSubscriber(
                types = {"car.sold", "bike.sold"},
                onGap = "clear")
        void on(Change change) {}
    }

    @FanoutConsumer(value = "named-job", stream = "orders")
    static class NamesItsStreams extends Cache {
        @OnEvent
        void run(Order order) {}

        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void on(Order order) {}
    }

    private final TestDatabase database;
    private final Services services;

    InferredStreamRulesTest(TestDatabase database) {
        HANDLED.clear();
        this.database = database;
        services = new Services(database);
    }

    @AfterEach
    void close() {
        services.close();
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                arguments(SameType.class, "both handle 'order.changed'"),
                arguments(OtherLease.class, "they differ in lease"),
                arguments(SameInstance.class, "consumes the same items of queue 'exports'"),
                arguments(Asynchronous.class, "remove @Async"),
                arguments(Listening.class, "it would run twice"),
                arguments(TakesList.class, "a job has one event"),
                arguments(TakesConnection.class, "only a transactional projection receives a Connection"),
                arguments(TakesNoEvent.class, "it takes no event"),
                arguments(TwoNames.class, "needs either value or queue"),
                arguments(Undeclared.class, "there is no queue named 'other'"),
                arguments(AnyType.class, "it takes events of any type"),
                arguments(UnknownType.class, "no event class has the type 'parcel.sent'"),
                arguments(SpanningCache.class, "none carries all of the entity types [bike, car]"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void a_mistake_refuses_the_start(Class<?> bean, String message) {
        assertThatThrownBy(() -> start(Job.class, bean)).hasStackTraceContaining(message);
    }

    @Test
    void a_job_that_the_declared_type_hides_is_refused() {
        Service shop = start(Hidden.class);

        assertThatThrownBy(() -> shop.context().getBean("hidden"))
                .hasStackTraceContaining("declare SealedJob as the return type");
    }

    @Test
    void a_job_takes_a_sealed_type_and_a_bean_method_stays_the_class_form() {
        start(SealedJob.class, BeanForm.class, Confirm.class)
                .publish(List.of(new CarSold("c"), new BikeSold("b"), new Order("o")));

        awaitHandled("CarSold[id=c]", "BikeSold[id=b]", "raw o");
    }

    @Test
    void a_projection_starts_from_the_history_and_gains_an_entity_type() {
        Service first = start(Confirm.class, Greet.class);
        first.publish(List.of(new Order("o1")));
        services.stop(first);
        Service second = start(Confirm.class, Greet.class, OrderView.class);
        awaitHandled("o1");
        eventually().untilAsserted(() -> assertThat(second.problems()).isEmpty());
        services.stop(second);

        start(Confirm.class, Greet.class, WiderView.class).publish(List.of(new Customer("c1"), new Order("o2")));

        awaitHandled("o1", "c1", "o2");
    }

    @Test
    void a_subscriber_reads_the_stream_that_the_publisher_declares() {
        services.stop(start(OrderCache.class));
        Service shop = services.start("shop", List.of(Confirm.class), "fanout.streams.orders.entities=order");
        services.start("cache", List.of(OrderCache.class));

        shop.publish(List.of(new Order("o1")));

        awaitHandled("o1");
    }

    @Test
    void a_service_that_names_its_streams_declares_no_other_and_starts_during_an_outage() {
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl())) {
            var proxied = new DriverManagerDataSource(proxy.jdbcUrl(), database.user(), database.password());
            var runner = Applications.runner(proxied, NamesItsStreams.class)
                    .withInitializer(context -> AutoConfigurationPackages.register(
                            (BeanDefinitionRegistry) context, "com.example.publisher"));
            runner.run(
                    context -> assertThat(engine(context).inspect().topology().streams())
                            .extracting(Inspector.Stream::name)
                            .containsExactly("orders"));

            proxy.refuse();

            runner.run(context -> assertThat(context).hasNotFailed());
        }
    }

    private Service start(Class<?>... beans) {
        return services.start("shop", List.of(beans));
    }

    private static void awaitHandled(String... expected) {
        eventually().untilAsserted(() -> assertThat(HANDLED).containsExactlyInAnyOrder(expected));
    }
}
