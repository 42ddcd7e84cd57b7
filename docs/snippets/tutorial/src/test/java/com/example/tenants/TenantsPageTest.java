// SPDX-License-Identifier: Apache-2.0
package com.example.tenants;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.Applications;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the annotation and the properties of tenants.md. */
@FanoutTest
@Tag("long")
class TenantsPageTest {

    // snippet: spring-tenant-event
    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "shop")
    record OrderPlaced(String shop, String id, long cents) {}
    // end

    static class Sequences {
        final List<String> received = new CopyOnWriteArrayList<>();

        @FanoutHandler("sequences")
        void on(OrderPlaced order, Event event) {
            received.add("%s order %s v%d #%d"
                    .formatted(event.entity().tenant(), order.id(), event.version(), event.tenantSequence()));
        }
    }

    @Test
    void each_tenant_has_its_own_entities_and_sequence(TestDatabase database) {
        try (var application = Applications.of(database, Sequences.class)
                .properties(Applications.properties("reference/tenants.md"))
                .run()) {
            publish(
                    application,
                    new OrderPlaced("acme", "42", 1),
                    new OrderPlaced("globex", "42", 2),
                    new OrderPlaced("acme", "43", 3));
            Drained.await(application.getBean(Fanout.class), PATIENCE);

            assertThat(application.getBean(Sequences.class).received)
                    .containsExactlyInAnyOrder("acme order 42 v1 #1", "globex order 42 v1 #1", "acme order 43 v1 #2");
        }
    }
}
