// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Parts;
import java.sql.Connection;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ChildListingTest {

    @Test
    void a_child_that_is_registered_during_the_listing_has_its_stream(TestDatabase database) {
        AtomicBoolean listing = new AtomicBoolean();
        Storage<Connection> store = beforeAttachments(Storage.of(PostgresStore.of(database.dataSource())), () -> {
            if (listing.getAndSet(false)) {
                registerOrders(database);
            }
        });
        try (Fanout<Connection> fanout = Engines.on(store, 1).build()) {
            listing.set(true);

            assertThat(fanout.children().list())
                    .extracting(Children.Child::stream)
                    .containsExactly("orders");
        }
    }

    private static void registerOrders(TestDatabase database) {
        Engines.on(database.dataSource()).stream("orders", stream -> stream.entities("order"))
                .child("totals", child -> child.of("orders").projection(event -> Outcome.applied()))
                .build()
                .close();
    }

    private static Storage<Connection> beforeAttachments(Storage<Connection> store, Runnable action) {
        return Parts.intercept(store, Attachments.class, "all", call -> {
            action.run();
            return call.proceed();
        });
    }
}
