// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class EventSubclassesTest {

    @FanoutEvent(type = "payment.made", entity = "order", id = "id")
    static class Payment {
        public String id = "1";
    }

    static class CardPayment extends Payment {
        public String card = "visa";
    }

    @FanoutEvent(type = "payment.wired", entity = "order", id = "id")
    static class WirePayment extends Payment {}

    @FanoutEvent(type = "refund.made", entity = "order", id = "id")
    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    static class Refund {
        public String id = "1";
    }

    static class CardRefund extends Refund {}

    static class Books {
        @FanoutHandler("books")
        void on(Payment payment) {
            received.add(payment.getClass());
        }

        @FanoutHandler("books")
        void on(Refund refund) {
            received.add(refund.getClass());
        }
    }

    static class Wires {
        @FanoutHandler("books")
        void on(WirePayment payment) {
            received.add(payment.getClass());
        }
    }

    @FanoutProjection(name = "totals", stream = "orders")
    static class Totals {
        @OnEvent
        void on(Payment payment) {}
    }

    private static final List<Class<?>> received = new CopyOnWriteArrayList<>();

    private TestDatabase database;
    private CapturedOutput output;

    @BeforeEach
    void prepare(TestDatabase database, CapturedOutput output) {
        this.database = database;
        this.output = output;
        database.execute("drop schema if exists fanout cascade");
        received.clear();
    }

    @Test
    void warns_once_if_a_subclass_arrives_as_its_base_class() {
        assertThat(warnings(Totals.class, new CardPayment(), new CardPayment()))
                .singleElement()
                .asString()
                .contains("CardPayment", "[books, totals]", "@FanoutEvent with its own type");
        assertThat(received).containsExactly(Payment.class, Payment.class);
    }

    @Test
    void warns_once_if_a_subclass_does_not_arrive() {
        assertThat(warnings(Totals.class, new WirePayment(), new WirePayment()))
                .singleElement()
                .asString()
                .contains("WirePayment", "[books, totals]", "Add a method that takes the subclass");
        assertThat(received).isEmpty();
    }

    @Test
    void does_not_warn_if_each_class_arrives_as_published() {
        assertThat(warnings(Wires.class, new Payment(), new WirePayment(), new CardRefund()))
                .isEmpty();
        assertThat(received).containsExactly(Payment.class, WirePayment.class, CardRefund.class);
    }

    private List<String> warnings(Class<?> otherBean, Object... events) {
        Applications.runner(database.dataSource(), Books.class, otherBean).run(context -> {
            new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                    .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
            Drained.await(Applications.engine(context), TIMEOUT);
        });
        return output.getAll()
                .lines()
                .filter(line -> line.contains("base class"))
                .toList();
    }
}
