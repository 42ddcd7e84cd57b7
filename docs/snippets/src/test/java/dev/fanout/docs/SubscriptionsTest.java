// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/** The snippet of the page on subscriptions. */
class SubscriptionsTest {

    @Test
    void an_event_evicts_its_entity() throws Exception {
        EntityRef order = EntityRef.of("order", "1");
        Map<EntityRef, String> cache = new ConcurrentHashMap<>(Map.of(order, "old"));
        try (Fanout<MemoryTransaction> fanout = Fanout.builder(MemoryStore.create()).stream(
                        "orders", s -> s.entities("order"))
                .build()) {
            fanout.start();
            // snippet: subscribe
            Subscription subscription = fanout.subscribe("orders", Filter.type("order.*"), new Subscriber() {
                @Override
                public void onEvent(Event event, String token) {
                    cache.remove(event.entity());
                }

                @Override
                public void onGap(Gap gap, String token) {
                    cache.clear();
                }
            });
            // end
            fanout.inTransaction(tx -> fanout.append(tx, Append.to(order).eventJson("order.paid", "{}")));
            await().atMost(Duration.ofMinutes(1)).until(cache::isEmpty);
            assertThat(subscription.stop(Duration.ofMinutes(1))).isTrue();
        }
    }
}
