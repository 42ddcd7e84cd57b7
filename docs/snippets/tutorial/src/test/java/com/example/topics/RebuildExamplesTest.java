// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.Applications;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the Spring example of rebuild.md. */
@FanoutTest
@Tag("long")
class RebuildExamplesTest {

    static class Mailer {
        final List<String> sent = new CopyOnWriteArrayList<>();

        void send(String customer) {
            sent.add(customer);
        }
    }

    static class OrderList {
        final Map<String, OrderPlaced> orders = new ConcurrentHashMap<>();
        final Mailer mailer = new Mailer();

        // snippet: rebuild-replayed
        @FanoutHandler("order-list")
        void on(OrderPlaced order, Event event) {
            orders.put(order.id(), order);
            if (!event.replayed()) {
                mailer.send(order.customer());
            }
        }
        // end

        @OnReset("order-list")
        void reset() {
            orders.clear();
        }
    }

    @Test
    void a_rebuild_restores_the_rows_and_sends_no_mail(TestDatabase database) {
        database.reset();
        try (var application = Applications.of(database, OrderList.class).run()) {
            OrderList list = application.getBean(OrderList.class);
            Fanout<?> fanout = application.getBean(Fanout.class);
            OrderPlaced order = new OrderPlaced("7", "ada", 700);
            Drained.await(fanout, PATIENCE);
            publish(application, order);
            Drained.await(fanout, PATIENCE);
            list.orders.put("7", new OrderPlaced("7", "ada", 0));

            fanout.rebuilds().start("order-list");

            assertThat(fanout.rebuilds().await("order-list", PATIENCE, _ -> {}))
                    .map(Rebuild::state)
                    .contains(Rebuild.State.DONE);
            assertThat(list.orders).isEqualTo(Map.of("7", order));
            assertThat(list.mailer.sent).containsExactly("ada");
        }
    }
}
