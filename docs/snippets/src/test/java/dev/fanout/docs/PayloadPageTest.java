// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/** Checks the table of payload.md with plain Java's Jackson. {@code ChangedPayloadTest} covers Spring Boot's. */
@FanoutTest
class PayloadPageTest {

    record Placed(String id, String item) {}

    record Removed(String id) {}

    record AddedObject(String id, String item, Integer quantity) {}

    record AddedInt(String id, String item, int quantity) {}

    record Renamed(String id, String product) {}

    @Test
    void an_older_event_arrives_with_null_or_zero_in_a_new_field(TestDatabase database) throws Exception {
        Set<Object> expected = Set.of(
                new Removed("1"),
                new AddedObject("1", "teapot", null),
                new AddedInt("1", "teapot", 0),
                new Renamed("1", null));
        Set<Object> received = ConcurrentHashMap.newKeySet();
        Projection decode = event -> {
            expected.forEach(row -> received.add(event.payload().as(row.getClass())));
            return Outcome.applied();
        };
        var store = PostgresStore.of(database.pool(4));
        try (var fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                .child("log", c -> c.of("orders").projection(decode))
                .build()) {
            fanout.start();
            var placed = Append.to("order", "1").event("order.placed", new Placed("1", "teapot"));
            fanout.inTransaction(tx -> fanout.append(tx, placed));
            Drained.await(fanout, Duration.ofSeconds(60));
        }
        assertThat(received).isEqualTo(expected);
    }
}
