// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Starts a program with a mistake in a handler, and then, on the same database, the program that the remedy describes. */
@FanoutTest
@Tag("long")
class HandlerRemediesTest {

    private static final List<String> received = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.deleted", entity = "order", id = "id")
    record Deleted(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Plain {

        @FanoutHandler("h")
        void on(Placed order) {
            received.add(order.id());
        }
    }

    static class InTransaction {

        @FanoutHandler("h")
        @Transactional
        void on(Placed order, Connection connection) {
            received.add(order.id());
        }
    }

    static class TakesConnection {

        @FanoutHandler("h")
        void on(Placed order, Connection connection) {}
    }

    static class TakesBatch {

        @FanoutHandler("h")
        void on(List<Event> events) {}
    }

    static class TakesPrimitive {

        @FanoutHandler("h")
        void on(long id) {}
    }

    static class TakesNoPayload {

        @FanoutHandler("h")
        void on(Event event) {}
    }

    static class TakesBean {

        @FanoutHandler("h")
        void on(Placed order, Writer writer) {}
    }

    static class Static {

        @FanoutHandler("h")
        static void on(Placed order) {}
    }

    static class Asynchronous {

        @FanoutHandler("h")
        @Async
        void on(Placed order) {}
    }

    static class AlsoListener {

        @FanoutHandler("h")
        @ApplicationModuleListener
        void on(Placed order) {}
    }

    static class OwnTransaction {

        @FanoutHandler("h")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Placed order) {
            received.add(order.id());
        }
    }

    static class ReturnsEvent {

        @FanoutHandler("h")
        String on(Placed order) {
            return order.id();
        }
    }

    static class PublishesEvent {
        @Autowired
        ApplicationEventPublisher publisher;

        @EventListener
        void next(String id) {
            received.add(id);
        }

        @FanoutHandler("h")
        void on(Placed order) {
            publisher.publishEvent(order.id());
        }
    }

    static class Isolated {

        @FanoutHandler("h")
        @Transactional(isolation = Isolation.SERIALIZABLE)
        void on(Placed order) {}
    }

    static class Delegates {
        @Autowired
        Writer writer;

        @FanoutHandler("h")
        void on(Placed order) {
            writer.write(order);
        }
    }

    static class PlainDeletion {

        @FanoutHandler("h")
        void on(Deleted payload) {}
    }

    static class Deletion {

        @FanoutHandler("h")
        @Transactional
        void on(Deleted payload, Event event) {
            received.add(payload + " " + event.entity().id());
        }
    }

    static class ReadsCarts {

        @FanoutHandler(value = "h", stream = "carts")
        void on(Placed order) {
            received.add(order.id());
        }
    }

    static class ReadsNoStream {

        @FanoutHandler("h")
        void on(Placed order) {
            received.add(order.id());
        }
    }

    static class ReadsOrders {

        @FanoutHandler(value = "renamed", stream = "orders")
        void on(Placed order) {
            received.add(order.id());
        }
    }

    static class CatchesFailure {
        @Autowired
        Writer writer;

        @FanoutHandler("h")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Placed order) {
            try {
                writer.fail();
            } catch (IllegalStateException expected) {
                received.add(order.id());
            }
        }
    }

    static class Writer {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        void write(Placed order) {
            received.add(order.id());
        }

        @Transactional
        void fail() {
            throw new IllegalStateException("refused");
        }
    }

    static class NestedWriter extends Writer {
        @Override
        @Transactional(propagation = Propagation.NESTED)
        void fail() {
            super.fail();
        }
    }

    static class Unsynchronized {
        @Bean
        @Primary
        PlatformTransactionManager unsynchronized(DataSource dataSource) {
            var manager = new DataSourceTransactionManager(dataSource);
            manager.setTransactionSynchronization(DataSourceTransactionManager.SYNCHRONIZATION_NEVER);
            return manager;
        }
    }

    private DataSource dataSource;

    @BeforeEach
    void prepare(TestDatabase database) {
        database.reset();
        dataSource = database.dataSource();
        received.clear();
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                arguments(List.of(TakesConnection.class), "add @Transactional", List.of(InTransaction.class)),
                arguments(List.of(TakesBatch.class), "take one event", List.of(Plain.class)),
                arguments(List.of(TakesPrimitive.class), "a class that has @FanoutEvent", List.of(Plain.class)),
                arguments(List.of(TakesNoPayload.class), "add a parameter", List.of(Plain.class)),
                arguments(List.of(TakesBean.class), "inject other beans", List.of(Delegates.class, Writer.class)),
                arguments(List.of(Static.class), "remove the modifier", List.of(Plain.class)),
                arguments(List.of(Asynchronous.class), "remove @Async", List.of(Plain.class)),
                arguments(
                        List.of(AlsoListener.class),
                        "@Transactional(propagation = REQUIRES_NEW)",
                        List.of(OwnTransaction.class)),
                arguments(List.of(ReturnsEvent.class), "publishEvent", List.of(PublishesEvent.class)),
                arguments(
                        List.of(Isolated.class),
                        "move the transaction to another bean",
                        List.of(Delegates.class, Writer.class)),
                arguments(
                        List.of(InTransaction.class, PlainDeletion.class),
                        "on both or neither",
                        List.of(InTransaction.class, Deletion.class)),
                arguments(
                        List.of(Unsynchronized.class, InTransaction.class),
                        "move @Transactional from a @FanoutHandler to another bean",
                        List.of(Unsynchronized.class, Delegates.class, Writer.class)));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("refusals")
    void the_remedy_of_a_refusal_leads_to_a_handler_that_runs(
            List<Class<?>> refused, String remedy, List<Class<?>> remedied) {
        application(refused.toArray(Class<?>[]::new))
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(remedy));

        application(remedied.toArray(Class<?>[]::new)).run(HandlerRemediesTest::assertDelivers);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void both_remedies_for_the_wrong_stream_work(CapturedOutput output) {
        String carts = "fanout.streams.carts.entities=cart";
        application(ReadsCarts.class)
                .withPropertyValues(carts)
                .run(context -> assertThat(output.getOut()).contains("Omit the attribute stream", "under a new name"));

        application(ReadsOrders.class).withPropertyValues(carts).run(HandlerRemediesTest::assertDelivers);
        application(ReadsNoStream.class).withPropertyValues(carts).run(HandlerRemediesTest::assertDelivers);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void the_remedy_for_a_caught_failure_names_the_method_to_change(CapturedOutput output) {
        application(CatchesFailure.class, Writer.class).run(context -> {
            Applications.append(context, Append.to("order", "1").event("order.placed", new Placed("1")));
            await().atMost(Applications.TIMEOUT).until(() -> output.getAll().contains("marked rollback-only"));
            assertThat(output.getAll()).contains("on the method that threw");
        });

        application(CatchesFailure.class, NestedWriter.class)
                .run(context -> Drained.await(Applications.engine(context), Applications.TIMEOUT));
    }

    @Test
    void the_remedy_for_a_skipped_erasure_leads_to_a_method_that_knows_the_entity() {
        application(InTransaction.class).run(context -> {
            erase(context, "1");
            assertThat(erasureRemedies(context))
                    .singleElement()
                    .asString()
                    .contains("same @Transactional", "only the id");
        });

        application(InTransaction.class, Deletion.class).run(context -> {
            erase(context, "2");
            assertThat(received).contains("Deleted[id=2] 2");
            assertThat(erasureRemedies(context)).isEmpty();
        });
    }

    private static void erase(ApplicationContext context, String id) throws Exception {
        Fanout<Connection> fanout = Applications.engine(context);
        Applications.append(context, Append.to("order", id).event("order.placed", new Placed(id)));
        Drained.await(fanout, Applications.TIMEOUT);
        fanout.erase(EntityRef.of("order", id));
        Drained.await(fanout, Applications.TIMEOUT);
    }

    private static List<String> erasureRemedies(ApplicationContext context) {
        return Applications.engine(context).status().problems().stream()
                .filter(problem -> problem.kind().equals("erasure_unhandled"))
                .map(Status.Problem::remedy)
                .toList();
    }

    private static void assertDelivers(ApplicationContext context) throws Exception {
        String id = UUID.randomUUID().toString();
        Applications.append(context, Append.to("order", id).event("order.placed", new Placed(id)));
        await().atMost(Applications.TIMEOUT).until(() -> received.contains(id));
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return Applications.runner(dataSource, beans)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withUserConfiguration(Transactions.class);
    }
}
