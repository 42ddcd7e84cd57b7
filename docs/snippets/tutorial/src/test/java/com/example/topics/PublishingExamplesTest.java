// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.support.Applications;
import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.annotation.Transactional;

/** Runs the examples of publishing.md in one application. Each test has entities of its own. */
@FanoutTest
@Tag("long")
class PublishingExamplesTest {

    record Address(String city) {}

    record Payment(String orderId, long cents) {}

    // snippet: publishing-delete
    @FanoutEvent(type = "order.deleted", entity = "order", id = "id", deleted = true)
    record OrderDeleted(String id) {}
    // end

    // snippet: publishing-unordered
    @FanoutEvent(type = "report.requested", fallbackTransaction = true)
    record ReportRequested(String email) {}
    // end

    static class Orders {
        private final EventAppender events;

        Orders(EventAppender events) {
            this.events = events;
        }

        // snippet: publishing-expecting
        @Transactional
        public void redirect(String id, long version, Address address) {
            events.append(Append.to("order", id).expecting(version).event("order.redirected", address));
        }
        // end

        // snippet: publishing-key
        @Transactional
        public void receive(String messageId, Payment payment) {
            events.append(Append.to("order", payment.orderId()).key(messageId).event("order.paid", payment));
        }
        // end

        // snippet: publishing-header
        @Transactional
        public void ship(String id, Address address) {
            events.append(Append.to("order", id).header("region", "eu").event("order.shipped", address));
        }
        // end

        // snippet: publishing-list
        @Transactional
        public void archive(List<String> ids) {
            events.append(ids.stream()
                    .map(id -> Append.to("order", id).event("order.archived", null))
                    .toList());
        }
        // end
    }

    private static final Address LISBON = new Address("Lisbon");

    private static TestDatabase database;
    private static ConfigurableApplicationContext application;
    private static Orders orders;

    @BeforeAll
    static void start(TestDatabase testDatabase) {
        database = testDatabase;
        application = Applications.of(database, Orders.class)
                .run("--fanout.streams.orders.entities=order", "--fanout.streams.jobs.entities=fanout-unordered");
        orders = application.getBean(Orders.class);
    }

    @AfterAll
    static void stop() {
        application.close();
    }

    @Test
    void an_outdated_version_is_a_conflict() {
        orders.redirect("1", 0, LISBON);

        assertThatThrownBy(() -> orders.redirect("1", 0, LISBON)).isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(stored("e.version", "order.redirected")).containsExactly("1");
    }

    @Test
    void a_repeated_key_writes_nothing() {
        orders.receive("message-1", new Payment("2", 700));
        orders.receive("message-1", new Payment("2", 700));

        assertThat(stored("n.id", "order.paid")).containsExactly("2");
    }

    @Test
    void a_header_is_stored_with_the_event() {
        orders.ship("3", LISBON);

        assertThat(stored("e.headers ->> 'region'", "order.shipped")).containsExactly("eu");
    }

    @Test
    void a_list_appends_to_each_entity() {
        orders.archive(List.of("5", "4"));

        assertThat(stored("n.id", "order.archived")).containsExactlyInAnyOrder("4", "5");
    }

    @Test
    void a_tombstone_leaves_the_earlier_events() {
        publish(application, new OrderPlaced("6", "ada", 700), new OrderDeleted("6"));

        assertThat(stored("e.deleted || ' ' || e.payload::text", "order.deleted"))
                .containsExactly("true {\"id\": \"6\"}");
        assertThat(stored("e.payload ->> 'customer'", "order.placed")).containsExactly("ada");
    }

    @Test
    void an_event_without_an_id_or_a_transaction_is_an_entity_of_its_own() {
        application.publishEvent(new ReportRequested("ada@example.com"));
        application.publishEvent(new ReportRequested("ada@example.com"));

        assertThat(stored("e.version", "report.requested")).containsExactly("1", "1");
    }

    private static List<String> stored(String expression, String type) {
        return database.column("select (" + expression + ")::text from fanout.event e"
                + " join fanout.entity n on n.no = e.entity_no where e.type = '" + type + "'");
    }
}
