// SPDX-License-Identifier: Apache-2.0
package com.example.inspection;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.Applications;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Queries an entity's progress and reads a stream with the {@link Inspector}, which monitoring.md introduces. */
@FanoutTest
@Tag("long")
class InspectorPageTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(String id) {}

    static class Mails {
        @FanoutHandler("mail")
        void send(OrderPlaced order) {}
    }

    @Test
    void the_inspector_shows_an_orders_progress_and_reads_the_stream(TestDatabase database) {
        try (var application = Applications.of(database, Mails.class).run()) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            publish(application, new OrderPlaced("7"));
            Drained.await(fanout, PATIENCE);

            List<Inspector.Delivery> deliveries = fanout.inspect().deliveries(EntityRef.of("order", "7"));
            assertThat(deliveries).containsExactly(new Inspector.Delivery("mail", 1, Inspector.Delivery.State.APPLIED));

            Inspector.Tail latest = fanout.inspect().tail("order", "", 20);
            assertThat(latest.records())
                    .extracting(one -> one.event().entity().id())
                    .containsExactly("7");

            publish(application, new OrderPlaced("8"));
            Drained.await(fanout, PATIENCE);
            assertThat(fanout.inspect().tail("order", latest.next(), 20).records())
                    .extracting(one -> one.event().entity().id())
                    .containsExactly("8");
        }
    }
}
