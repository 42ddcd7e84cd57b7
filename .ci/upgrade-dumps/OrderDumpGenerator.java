// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.OrderApplication;
import dev.fanout.spring.boot.upgrade.OrderApplication.CustomerChanged;
import dev.fanout.spring.boot.upgrade.OrderApplication.Ordered;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes the dump that the starter's {@code OrderUpgradeTest} opens. It uses test classes of two modules, so only {@code
 * .ci/write-upgrade-dump} compiles it.
 *
 * <ol>
 *   <li>Three orders and a customer get the events 1 and 2. "broken" waits for a retry, and "rejected" is parked.
 *   <li>The node stops. "healthy" and the customer get event 3, which stays in the outbox.
 * </ol>
 */
final class OrderDumpGenerator {

    private OrderDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase()) {
            database.execute("""
                    create table public.delivery (
                        no bigint generated always as identity, handler text, id text, number int)""");
            OrderApplication.runner(database.pool(16), true).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                for (int number = 1; number <= 2; number++) {
                    for (String order : List.of("healthy", "broken", "rejected")) {
                        publish(context, new Ordered(order, number));
                    }
                    publish(context, new CustomerChanged("customer", number));
                }
                // Failures count only while other events succeed.
                AtomicInteger others = new AtomicInteger();
                await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
                    publish(context, new Ordered("other-" + others.incrementAndGet(), 1));
                    assertThat(fanout.children().parked("confirm")).hasSize(1);
                    assertThat(fanout.children().parked("reserve")).hasSize(1);
                    assertThat(deliveries(database)).hasSize(9).allMatch(line -> line.endsWith(" 1,2"));
                });
                context.stop();
                publish(context, new Ordered("healthy", 3), new CustomerChanged("customer", 3));
            });
            assertThat(database.number("select count(*) from fanout.outbox")).isGreaterThanOrEqualTo(2);
            Dump.write(database, Path.of(args[0]), "orders", List.of());
        }
    }
}
