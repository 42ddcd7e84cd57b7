// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class UnreachableHandlersTest {

    abstract static class Base {
        private final UUID eventId = UUID.randomUUID();

        public UUID getEventId() {
            return eventId;
        }
    }

    @FanoutEvent(type = "order.packed", entity = "order", id = "'1'")
    static final class Packed extends Base {}

    static final class Legacy extends ApplicationEvent {
        private static final long serialVersionUID = 1L;

        @JsonCreator
        Legacy(@JsonProperty("source") Object source) {
            super(source);
        }
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, String country) {}

    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id")
    record Issued(String id) {}

    @FanoutEvent(type = "refund.made", entity = "refund", id = "id")
    record Refunded(String id) {}

    record Paid(String currency) {}

    @FanoutProjection(name = "wrong", stream = "orders")
    static class Wrong {
        @OnEvent
        void entity(Issued event) {}

        @OnEvent("order.created")
        void type(Placed event) {}

        @OnEvent("order.piad")
        void paid(Paid event) {}

        @OnEvent("ordr.line.*")
        void line() {}

        @FanoutSubscriber(stream = "orders", onGap = "line")
        void subscriber(Issued event) {}
    }

    @FanoutConsumer(queue = "mail", stream = "copies")
    static class WrongConsumer {
        @OnEvent
        void copied(Issued event) {}

        @OnEvent("order.pad")
        void paid() {}
    }

    @FanoutProjection(name = "filtered", stream = "orders", filter = "{\"where\": {\"payload.land\": \"DE\"}}")
    static class WrongProperty {
        @OnEvent
        void on(Placed event) {}
    }

    @FanoutProjection(name = "cut-off", stream = "copies")
    static class CutOff {
        @OnEvent("refund.*")
        void on() {}
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class Healthy {
        final List<Object> received = new CopyOnWriteArrayList<>();

        @OnEvent
        void packed(Packed event) {
            received.add(event.getEventId());
        }

        @OnEvent("order.legacy")
        void legacy(Legacy event) {
            received.add(event.getTimestamp());
        }

        @OnEvent({"order.placed", "order.imported"})
        void placed(Placed event) {}

        @OnEvent
        void ofAnotherService(Refunded event) {}

        @OnEvent("order.paid")
        void paid(Paid event) {}

        @EventListener
        void locally(Paid event) {}
    }

    @FanoutConsumer(queue = "mail", stream = "copies", filter = "{\"where\": {\"payload.country\": \"DE\"}}")
    static class HealthyConsumer {
        @OnEvent
        void on(Placed event) {}
    }

    private final TestDatabase database;

    UnreachableHandlersTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    @Test
    void eachMistakeIsReportedOnceWithItsCause(CapturedOutput log) {
        runner(Wrong.class, WrongConsumer.class, WrongProperty.class, CutOff.class)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    String entity =
                            " receives no published Issued: its @FanoutEvent has the entity 'invoice', but stream 'orders' carries only [order]";
                    assertThat(log.getAll())
                            .containsOnlyOnce("entity(Issued)" + entity)
                            .containsOnlyOnce("subscriber(Issued)" + entity)
                            .containsOnlyOnce("copied(Issued)" + entity)
                            .containsOnlyOnce(
                                    "type(Placed) receives no published Placed: its @FanoutEvent has the type 'order.placed'")
                            .containsOnlyOnce("none of its payload classes has the property 'land'")
                            .containsOnlyOnce("child 'cut-off' receives no events");

                    for (int i = 0; i < 2; i++) {
                        publish(context, new Paid("EUR"));
                        deliver(context, "order.paid", new Paid("EUR"));
                        deliver(context, "order.line.added", "pump");
                    }

                    // awaitApplied does not wait for a child whose filter rejects the event.
                    Drained.await(engine(context), Applications.TIMEOUT);
                    await().atMost(Applications.TIMEOUT)
                            .until(() -> log.getAll().contains("handles 'order.pad'"));
                    assertThat(log.getAll())
                            .containsOnlyOnce("$Paid was published, but is not stored")
                            .containsOnlyOnce(
                                    "child 'wrong' handles 'order.piad', and does not receive the events of the similar type 'order.paid'")
                            .containsOnlyOnce("child 'wrong' handles 'ordr.line.*'")
                            .containsOnlyOnce("$WrongConsumer) handles 'order.pad'");
                    assertThatThrownBy(() -> publish(context, new Refunded("1")))
                            .hasMessageContainingAll("'refund'", "is carried by no stream", "entities(..)");
                });
    }

    @Test
    void aHealthyApplicationReceivesThePublishedValuesWithoutAWarning(CapturedOutput log) {
        Fanout.builder(PostgresStore.of(database.dataSource())).stream(
                        "orders", stream -> stream.entities("order", "refund"))
                .build()
                .close();
        runner(Healthy.class, HealthyConsumer.class).run(context -> {
            Packed packed = new Packed();
            Legacy legacy = new Legacy("shop");
            await().until(() -> System.currentTimeMillis() > legacy.getTimestamp());
            publish(context, packed);
            publish(context, new Paid("EUR"));
            publish(context, "unrelated");
            for (String type : List.of("order.picked", "order.parked", "order.replaced", "order.unpaid")) {
                deliver(context, type, "other");
            }
            deliver(context, "order.legacy", legacy);

            assertThat(context.getBean(Healthy.class).received)
                    .containsExactly(packed.getEventId(), legacy.getTimestamp());
            assertThat(engine(context).status().isHealthy()).isTrue();
            assertThat(log.getAll())
                    .doesNotContain("receives no", "receive no", "similar type", "is not stored", "another value");
        });
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        FanoutCustomizer copies = builder -> builder.stream("copies", stream -> stream)
                .child("copier", child -> child.of("orders").filter(Filter.type("order.*")).stream("copies"));
        return Applications.runner(database.dataSource(), beans)
                .withPropertyValues("fanout.streams.invoices.entities=invoice")
                .withBean(FanoutCustomizer.class, () -> copies);
    }

    private static void publish(ApplicationContext context, Object event) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> context.publishEvent(event));
    }
}
