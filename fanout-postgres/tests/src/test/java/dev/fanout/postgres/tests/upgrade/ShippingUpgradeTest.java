// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.EntityRef.DEFAULT_TENANT;
import static dev.fanout.postgres.tests.upgrade.ShippingApplication.TIMEOUT;
import static dev.fanout.postgres.tests.upgrade.ShippingApplication.WORKER;
import static dev.fanout.postgres.tests.upgrade.ShippingApplication.awaitDeliveries;
import static dev.fanout.postgres.tests.upgrade.ShippingApplication.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V38 that the fifth release wrote. {@code ShippingDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class ShippingUpgradeTest {

    private static final List<String> CHILDREN = List.of("tracking", "billing", "mail", "labels", "customs");

    @Test
    void waiting_entities_and_items_are_retried_and_the_others_wait_for_a_requeue(PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            long healthy = Long.parseLong(
                    Dump.load(database, "shipping", Duration.ofHours(2)).getProperty("healthy"));
            try (ShippingApplication shipping = new ShippingApplication(database.pool(12), false)) {
                Fanout<Connection> fanout = shipping.fanout;
                assertFailuresAreKept(fanout);

                shipping.start();
                for (String child : List.of("tracking", "billing", "mail", "customs")) {
                    awaitDeliveries(database, child, "offline", 3);
                }
                // Dead items can arrive after later events of their entity.
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(deliveries(database, "labels", "offline"))
                                .containsExactlyInAnyOrder("1", "2", "3"));
                for (String child : List.of("billing", "labels", "customs")) {
                    awaitDeliveries(database, child, "broken", 1);
                }

                await().atMost(TIMEOUT).untilAsserted(() -> {
                    assertThat(parked(fanout, "tracking")).containsExactlyInAnyOrder("broken", "rejected");
                    assertThat(parked(fanout, "billing")).containsExactly("rejected");
                });
                assertThat(fanout.children().requeue("tracking")).isEqualTo(2);
                assertThat(fanout.children().requeue("billing")).isEqualTo(1);
                assertThat(fanout.queue("mail").requeue(DEFAULT_TENANT, WORKER)).isEqualTo(2);
                assertThat(fanout.queue("labels").requeue(DEFAULT_TENANT, WORKER))
                        .isEqualTo(1);
                for (String child : CHILDREN) {
                    awaitDeliveries(database, child, "broken", 1);
                    awaitDeliveries(database, child, "rejected", 1);
                    awaitDeliveries(database, child, "healthy", healthy);
                }
                Drained.await(fanout, TIMEOUT);
            }
            assertThat(database.number("select count(*) from public.delivery"))
                    .as("each child has received each event once")
                    .isEqualTo(CHILDREN.size() * (healthy + 5));
        }
    }

    private static void assertFailuresAreKept(Fanout<Connection> fanout) {
        for (String projection : List.of("tracking", "billing")) {
            assertThat(fanout.children().parked(projection))
                    .extracting(parked -> parked.entity().id() + ": " + parked.cause())
                    .satisfiesExactlyInAnyOrder(
                            parked -> assertThat(parked).startsWith("offline").contains("Connection refused"),
                            parked -> assertThat(parked).startsWith("broken").contains("status 500"),
                            parked -> assertThat(parked).startsWith("rejected").contains("unknown address"));
        }
        assertThat(dead(fanout, "mail")).containsExactlyInAnyOrder("broken", "rejected");
        assertThat(dead(fanout, "labels")).containsExactlyInAnyOrder("offline", "offline", "broken", "rejected");
        assertThat(fanout.queue("customs").parked(DEFAULT_TENANT, WORKER).list(10))
                .extracting(ParkedEntity::cause)
                .singleElement()
                .asString()
                .contains("no declaration yet");
    }

    private static List<String> parked(Fanout<Connection> fanout, String projection) {
        return fanout.children().parked(projection).stream()
                .map(parked -> parked.entity().id())
                .toList();
    }

    private static List<String> dead(Fanout<Connection> fanout, String queue) {
        return fanout.queue(queue).dead(DEFAULT_TENANT, WORKER, 10).stream()
                .map(dead -> dead.item().event().entity().id())
                .toList();
    }
}
