// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deploys the examples of changing-streams.md over a release whose handler takes only placed orders. */
@FanoutTest
@Tag("long")
class ChangedHandlerExamplesTest {

    @FanoutEvent(type = "order.refunded", entity = "order", id = "id")
    record OrderRefunded(String id, long cents) {}

    @FanoutEvent(type = "customer.moved", entity = "customer", id = "id")
    record CustomerMoved(String id, String country) {}

    static class Report {
        final List<Object> events = new CopyOnWriteArrayList<>();

        void add(Object event) {
            events.add(event);
        }
    }

    record FirstRelease(Report report) {
        @FanoutHandler("sales")
        void on(OrderPlaced order) {
            report.add(order);
        }
    }

    record WithRefunds(Report report) {
        // snippet: changed-event-type
        @FanoutHandler("sales")
        void on(OrderPlaced order) {
            report.add(order);
        }

        @FanoutHandler("sales") // new in this release
        void on(OrderRefunded refund) {
            report.add(refund);
        }
        // end
    }

    record WithCustomers(Report report) {
        @FanoutHandler("sales")
        void on(OrderPlaced order) {
            report.add(order);
        }

        // snippet: changed-entity-type
        @FanoutHandler("sales")
        void on(CustomerMoved customer) {
            report.add(customer);
        }
        // end
    }

    private static final OrderPlaced ORDER = new OrderPlaced("7", "ada", 700);

    private TestDatabase database;

    @BeforeEach
    void runTheFirstRelease(TestDatabase database) {
        this.database = database;
        database.reset();
        assertThat(received(FirstRelease.class, ORDER)).containsExactly(ORDER);
    }

    @Test
    void a_further_event_type_keeps_the_position() {
        OrderRefunded refund = new OrderRefunded("7", 700);

        assertThat(received(WithRefunds.class, refund)).containsExactly(refund);
    }

    @Test
    void a_further_entity_type_keeps_the_position() {
        CustomerMoved moved = new CustomerMoved("ada", "PT");

        assertThat(received(WithCustomers.class, moved)).containsExactly(moved);
    }

    /** Starts a release, publishes an event, and returns all that its handler has received. */
    private List<Object> received(Class<?> release, Object event) {
        try (var application = Applications.of(database, Report.class, release).run()) {
            publish(application, event);
            Drained.await(application.getBean(Fanout.class), PATIENCE);
            return application.getBean(Report.class).events;
        }
    }
}
