// SPDX-License-Identifier: Apache-2.0
package com.example.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.transaction.annotation.Transactional;

/** Runs the examples of testing.md that wait for deliveries and advance the time. */
@Tag("long")
@SpringBootTest(
        classes = TestingPageTest.Application.class,
        properties = {"spring.config.name=none", "fanout.streams.order.entities=order"})
@AutoConfigureFanout
@DirtiesContext
class TestingPageTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.expired", entity = "order", id = "id")
    record Expired(String id) {}

    interface Mailer {
        void confirm(String order);

        void cancel(String order);
    }

    @EnableAutoConfiguration
    @Import({Orders.class, Mails.class, Invoices.class})
    static class Application {}

    static class Orders {
        private final ApplicationEventPublisher publisher;
        private final EventAppender events;

        Orders(ApplicationEventPublisher publisher, EventAppender events) {
            this.publisher = publisher;
            this.events = events;
        }

        @Transactional
        public void place(String id) {
            publisher.publishEvent(new Placed(id));
            events.schedule("expire/" + id, Instant.now().plus(Duration.ofMinutes(30)), new Expired(id));
        }
    }

    record Mails(Mailer mailer) {
        @FanoutHandler("mails")
        void on(Placed order) {
            mailer.confirm(order.id());
        }

        @FanoutHandler("mails")
        void on(Expired order) {
            mailer.cancel(order.id());
        }
    }

    @FanoutConsumer(queue = "invoices", stream = "order")
    static class Invoices {
        private final List<String> rendered = new CopyOnWriteArrayList<>();

        @OnEvent
        void render(Placed order) {
            rendered.add(order.id());
        }

        List<String> rendered() {
            return rendered;
        }
    }

    @Autowired
    Orders orders;

    @Autowired
    Invoices invoices;

    @Autowired
    FanoutTester fanout;

    @MockitoBean
    Mailer mailer;

    @AfterEach
    void clean() {
        fanout.reset(invoices.rendered()::clear);
    }

    // snippet: spring-test-await
    @Test
    void an_order_is_confirmed_and_invoiced() {
        orders.place("7");

        fanout.awaitCaughtUp();
        verify(mailer).confirm("7");

        fanout.awaitQueueEmpty("invoices", Duration.ofSeconds(30));
        assertThat(invoices.rendered()).containsExactly("7");
    }
    // end

    // snippet: spring-test-failure
    @Test
    void an_order_without_an_address_is_not_confirmed() {
        doThrow(new IllegalArgumentException("no address")).when(mailer).confirm("7");

        orders.place("7");

        assertThat(fanout.awaitFailure("mails")).contains("no address");
    }
    // end

    // snippet: spring-test-advance
    @Test
    void an_unpaid_order_expires_after_30_minutes() {
        orders.place("7");

        fanout.advanceTime(Duration.ofMinutes(20));
        verify(mailer, never()).cancel("7");

        fanout.advanceTime(Duration.ofMinutes(11));
        verify(mailer).cancel("7");
    }
    // end
}
