// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.OrderApplication.CustomerChanged;
import dev.fanout.spring.boot.upgrade.OrderApplication.Ordered;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V39 that release 0.6 wrote. {@code .ci/upgrade-dumps/OrderDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
class OrderUpgradeTest {

    private static final String STREAMS =
            "select concat_ws(' ', name, entity_types, history) from fanout.stream order by name";

    @Test
    void handlers_keep_their_default_streams_positions_and_failures(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "orders");
            // The upgrade ends the default window.
            List<String> streams = database.column(STREAMS).stream()
                    .map(stream -> stream.replace(" 7d", " all"))
                    .toList();

            OrderApplication.runner(database.pool(12), false).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                OrderApplication.publish(context, new Ordered("healthy", 4), new CustomerChanged("customer", 4));
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(deliveries(database))
                                .contains("reserve broken 1,2", "confirm healthy 1,2,3,4"));
                assertThat(fanout.children().parked("confirm"))
                        .singleElement()
                        .satisfies(parked -> assertThat(parked.cause()).contains("unknown address"));

                assertThat(fanout.children().requeue("confirm")).isEqualTo(1);
                await().atMost(TIMEOUT).until(() -> deliveries(database).contains("confirm rejected 1,2"));
                Drained.await(fanout, TIMEOUT);
            });

            assertThat(database.column(STREAMS)).isEqualTo(streams);
            assertThat(deliveries(database))
                    .containsExactlyInAnyOrder(
                            "confirm healthy 1,2,3,4",
                            "confirm broken 1,2",
                            "confirm rejected 1,2",
                            "reserve healthy 1,2,3,4",
                            "reserve broken 1,2",
                            "reserve rejected 1,2",
                            "audit healthy 1,2,3,4",
                            "audit broken 1,2",
                            "audit rejected 1,2",
                            "audit customer 1,2,3,4",
                            "greet customer 1,2,3,4");
        }
    }
}
