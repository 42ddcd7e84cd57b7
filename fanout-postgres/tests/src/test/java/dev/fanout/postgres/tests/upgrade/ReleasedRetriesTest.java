// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.ShippingApplication.TIMEOUT;
import static dev.fanout.postgres.tests.upgrade.ShippingApplication.awaitDeliveries;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;
import java.util.Scanner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Rolls back to the previous release during an outage. {@link ReleasedNodeTest} describes the property. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedRetriesTest {

    @TempDir
    private Path folder;

    /** Delivers without failures until its standard input ends. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (ShippingApplication shipping = new ShippingApplication(pool, false)) {
                    shipping.start();
                    System.out.println("started");
                    new Scanner(System.in, UTF_8).forEachRemaining(System.out::println);
                }
            }
        }
    }

    @Test
    void a_released_node_joins_and_takes_over_the_retries_that_the_current_node_began(PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            database.execute(ShippingApplication.CREATE_TABLE);
            try (ShippingApplication current = new ShippingApplication(database.pool(12), true)) {
                current.register();
                current.start();
                current.scan("offline");
                current.scanUntil(() ->
                        assertThat(current.fanout.children().parked("tracking")).hasSize(1));
                current.scan("offline");

                try (Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
                    released.awaitOutput("started");
                    await().atMost(TIMEOUT)
                            .until(() -> database.number("select count(distinct node) from fanout.lease") == 2);
                    current.fanout.close();

                    database.execute("""
                            select fanout.emit('parcel', 'offline', 'parcel.scanned', '{}');
                            select fanout.emit('parcel', 'healthy', 'parcel.scanned', '{}')""");
                    for (String child : List.of("tracking", "mail", "customs")) {
                        awaitDeliveries(database, child, "offline", 3);
                    }
                    long healthy = database.number("select version from fanout.entity where id = 'healthy'");
                    for (String child : List.of("tracking", "billing", "mail", "labels", "customs")) {
                        awaitDeliveries(database, child, "healthy", healthy);
                    }
                    released.awaitSuccess();
                    assertThat(released.output()).doesNotContain("deadlock");
                }
            }
        }
    }
}
