// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.payments.Payments;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Audited;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.ForeignWire;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Notice;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Payment;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Refund;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Reminder;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Visa;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Voucher;
import dev.fanout.spring.boot.internal.handlers.payments.Payments.Wire;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Methods that take a concrete class whose subclasses have event types of their own. */
@FanoutTest
@Tag("long")
class BaseClassParameterTest {

    /** The classes that each method has received. */
    private static final Map<String, List<Class<?>>> RECEIVED = new ConcurrentHashMap<>();

    private final TestDatabase database;

    BaseClassParameterTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
        RECEIVED.clear();
    }

    private static void add(String method, Object payload) {
        RECEIVED.computeIfAbsent(method, _ -> new CopyOnWriteArrayList<>()).add(payload.getClass());
    }

    @AutoConfigurationPackage(basePackageClasses = Payments.class)
    static class OwnPackage {}

    static class Books {
        @FanoutHandler("books")
        void on(Payment payment) {
            add("handler", payment);
        }

        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void cache(Payment payment) {
            add("subscriber", payment);
        }

        void clear() {}
    }

    static class Others {
        @FanoutHandler("list")
        void all(List<Payment> payments) {
            payments.forEach(payment -> add("list", payment));
        }

        @FanoutHandler(value = "failing", maxAttempts = "1", fallback = "giveUp")
        void fail(Payment payment) {
            throw new IllegalStateException("declined");
        }

        void giveUp(Payment payment, String cause) {
            add("fallback", payment);
        }
    }

    @FanoutProjection(name = "totals", stream = "orders")
    static class Totals {
        @OnEvent
        void on(Payment payment) {
            add("projection", payment);
        }
    }

    @FanoutConsumer(queue = "receipts", stream = "orders")
    static class Receipts {
        @OnEvent
        void on(Payment payment) {
            add("consumer", payment);
        }
    }

    @Test
    void every_kind_of_method_receives_the_subclasses_that_another_process_publishes() {
        List<Class<?>> all = List.of(Payment.class, Wire.class, ForeignWire.class);

        runner(Books.class, Others.class, Totals.class, Receipts.class)
                .run(receiver -> runner().withPropertyValues("fanout.append-only=true")
                        .run(publisher -> {
                            publish(publisher, new Payment(), new Wire(), new ForeignWire());

                            awaitReceived(Map.of(
                                    "handler",
                                    all,
                                    "list",
                                    all,
                                    "fallback",
                                    all,
                                    "projection",
                                    all,
                                    "consumer",
                                    all,
                                    "subscriber",
                                    all));
                        }));
    }

    static class BooksWithWires extends Books {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void cacheWire(Wire wire) {
            add("subscriber of wires", wire);
        }
    }

    static class Wires {
        @FanoutHandler("books")
        void on(Wire wire) {
            add("handler of wires", wire);
        }
    }

    static class TotalsWithWires extends Totals {
        @OnEvent
        void wired(Wire wire) {
            add("projection of wires", wire);
        }
    }

    @Test
    void the_method_of_the_closest_class_wins() {
        List<Class<?>> payments = List.of(Payment.class);
        List<Class<?>> wires = List.of(Wire.class, ForeignWire.class);

        runner(OwnPackage.class, BooksWithWires.class, Wires.class, TotalsWithWires.class)
                .run(context -> {
                    publish(context, new Wire(), new ForeignWire(), new Payment());

                    awaitReceived(Map.of(
                            "handler",
                            payments,
                            "projection",
                            payments,
                            "subscriber",
                            payments,
                            "handler of wires",
                            wires,
                            "projection of wires",
                            wires,
                            "subscriber of wires",
                            wires));
                });
    }

    static class Auditor {
        @FanoutHandler("audit")
        void on(Payment payment) {
            add("payment", payment);
        }

        @FanoutHandler("audit")
        void audit(Audited audited) {
            add("interface", audited);
        }
    }

    @FanoutProjection(name = "named", stream = "orders")
    static class NamesTypes {
        @OnEvent
        void on(Payment payment) {
            add("by class", payment);
        }

        @OnEvent("payment.wired")
        void wired(Event event) {
            add("by name", event.payload().as(Wire.class));
        }
    }

    @Test
    void a_method_for_an_interface_or_for_the_event_type_keeps_its_events() {
        runner(OwnPackage.class, Auditor.class, NamesTypes.class).run(context -> {
            publish(context, new Wire(), new Payment());

            awaitReceived(Map.of(
                    "payment",
                    List.of(Payment.class),
                    "interface",
                    List.of(Wire.class),
                    "by class",
                    List.of(Payment.class),
                    "by name",
                    List.of(Wire.class)));
        });
    }

    static class Mixed {
        @FanoutHandler("payments")
        void on(Payment payment) {
            add("abstract subclass", payment);
        }

        @FanoutHandler("notices")
        void on(Notice notice) {
            add("no annotation", notice);
        }

        @FanoutHandler("refunds")
        void on(Refund refund) {
            add("other entity", refund);
        }
    }

    @Test
    void the_subclass_may_be_abstract_or_of_another_entity_and_the_base_class_needs_no_annotation() {
        runner(OwnPackage.class, Mixed.class).run(context -> {
            publish(context, new Visa(), new Reminder(), new Voucher());

            awaitReceived(Map.of(
                    "abstract subclass",
                    List.of(Payment.class),
                    "no annotation",
                    List.of(Reminder.class),
                    "other entity",
                    List.of(Voucher.class)));
        });
    }

    static class Refunds {
        @FanoutHandler("refunds")
        void on(Refund refund) {
            add("refunds", refund);
        }
    }

    @Test
    void a_subclass_whose_entity_type_the_declared_stream_does_not_carry_is_skipped() {
        ApplicationContextRunner runner = runner(Refunds.class)
                .withPropertyValues(
                        "fanout.streams.refunds.entities=refund", "fanout.streams.vouchers.entities=voucher");

        runner.run(first -> assertThat(first).hasNotFailed());
        runner.run(restarted -> {
            publish(restarted, new Voucher(), new Refund());

            awaitReceived(Map.of("refunds", List.of(Refund.class)));
            assertThat(Applications.engine(restarted).status().problems()).isEmpty();
        });
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(database.pool(8), beans);
    }

    private static void publish(ApplicationContext context, Object... events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
    }

    private static void awaitReceived(Map<String, List<Class<?>>> expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(RECEIVED).isEqualTo(expected));
    }
}
