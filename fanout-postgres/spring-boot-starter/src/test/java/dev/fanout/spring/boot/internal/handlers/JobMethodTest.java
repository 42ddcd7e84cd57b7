// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Invoice;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs jobs, projections and subscribers whose annotations name no stream. */
@FanoutTest
class JobMethodTest {
    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();

    static class OrderJob {
        @FanoutConsumer("exports")
        void run(Order order) {
            HANDLED.add("job " + order.id());
        }
    }

    static class CustomerJob {
        @FanoutConsumer(value = "exports", maxAttempts = "3", noRetryOn = IllegalStateException.class)
        void run(Customer customer, Queue.Item item) {
            HANDLED.add("job " + customer.id());
        }
    }

    @FanoutConsumer("invoices")
    static class InvoiceJob {
        @OnEvent
        void run(Invoice invoice) {
            HANDLED.add("class " + invoice.id());
        }
    }

    @FanoutProjection(name = "view")
    static class View {
        @OnEvent
        void on(Order order) {
            HANDLED.add("view " + order.id());
        }

        @OnEvent("order.deleted")
        void delete(Event event) {}
    }

    static class Cache {
        @FanoutSubscriber(onGap = "clear")
        void evict(Customer customer) {
            HANDLED.add("cache " + customer.id());
        }

        void clear() {}
    }

    private final Services services;

    JobMethodTest(TestDatabase database) {
        HANDLED.clear();
        services = new Services(database);
    }

    @AfterEach
    void close() {
        services.close();
    }

    @Test
    @Tag("long")
    void no_annotation_needs_a_stream() {
        Service shop = start(OrderJob.class, CustomerJob.class, InvoiceJob.class, View.class, Cache.class);

        shop.publish(List.of(new Order("o1"), new Customer("c1"), new Invoice("i1")));

        awaitHandled("job o1", "job c1", "class i1", "view o1", "cache c1");
        assertThat(shop.context().containsBean("invoices")).isFalse();
        assertThat(shop.problems()).isEmpty();
    }

    private Service start(Class<?>... beans) {
        return services.start("shop", List.of(beans));
    }

    private static void awaitHandled(String... expected) {
        eventually().untilAsserted(() -> assertThat(HANDLED).containsExactlyInAnyOrder(expected));
    }
}
