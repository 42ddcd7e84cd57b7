// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the Spring examples of erasure.md. */
@FanoutTest
@Tag("long")
class ErasureExamplesTest {

    @FanoutEvent(type = "customer.joined", entity = "customer", id = "id")
    record CustomerJoined(String id, String email) {}

    static class Contacts {
        final Map<String, String> addressBook = new ConcurrentHashMap<>();

        // snippet: erasure-handler
        @FanoutEvent(type = "customer.deleted", entity = "customer", id = "id", deleted = true)
        record CustomerDeleted(String id) {}

        @FanoutHandler("contacts")
        void on(CustomerJoined customer) {
            addressBook.put(customer.id(), customer.email());
        }

        @FanoutHandler("contacts")
        void on(CustomerDeleted customer) {
            addressBook.remove(customer.id());
        }
        // end
    }

    static class Newsletter {
        final Map<String, String> subscribers = new ConcurrentHashMap<>();

        @FanoutHandler("newsletter")
        void on(CustomerJoined customer) {
            subscribers.put(customer.id(), customer.email());
        }

        // snippet: erasure-kept-deletion
        @FanoutEvent(type = "customer.closed", entity = "customer", id = "id", deleted = true)
        record CustomerClosed(String id) {}

        @FanoutHandler("newsletter")
        void on(CustomerClosed customer) {
            subscribers.remove(customer.id());
        }
        // end
    }

    @Test
    void the_tombstone_reaches_its_method_as_an_object(TestDatabase database) {
        database.reset();
        try (var application = Applications.of(database, Contacts.class).run()) {
            Map<String, String> addressBook = application.getBean(Contacts.class).addressBook;
            publish(application, new CustomerJoined("42", "ada@example.com"));
            await().atMost(PATIENCE).until(() -> addressBook.containsKey("42"));

            application.getBean(Fanout.class).erase(EntityRef.of("customer", "42"));

            await().atMost(PATIENCE).until(addressBook::isEmpty);
        }
    }

    @Test
    void a_deletion_with_only_the_id_survives_the_erasure(TestDatabase database) {
        database.reset();
        try (var application = Applications.of(database, Newsletter.class).run()) {
            Map<String, String> subscribers = application.getBean(Newsletter.class).subscribers;
            publish(application, new CustomerJoined("42", "ada@example.com"));
            await().atMost(PATIENCE).until(() -> subscribers.containsKey("42"));

            publish(application, new Newsletter.CustomerClosed("42"));
            application.getBean(Fanout.class).erase(EntityRef.of("customer", "42"));

            await().atMost(PATIENCE).until(subscribers::isEmpty);
        }
    }
}
