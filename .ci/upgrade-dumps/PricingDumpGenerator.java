// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.PricingApplication.BEFORE_THE_FAILURE;
import static dev.fanout.postgres.tests.upgrade.PricingApplication.FAILING;
import static dev.fanout.postgres.tests.upgrade.PricingApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.PricingApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the dump that {@link PricingUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>Five products and five orders take turns until each has seven versions, so a replay entity by entity would
 *       differ from the order of the appends.
 *   <li>After their fourth version, another product has an event on which "ledger" fails. It holds that partition.
 *   <li>"revenue" is rebuilt in place, in append order. Meanwhile, a product and an order get version 8. The node stops
 *       about halfway through the history.
 *   <li>A new order's event and version 2 of the failing product stay in the outbox.
 * </ol>
 */
final class PricingDumpGenerator {

    private static final String REPLAYED = "select count(*) from public.revenue where replayed";

    private PricingDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(12)) {
            database.execute(PricingApplication.CREATE_TABLES);
            try (PricingApplication pricing = new PricingApplication(pool)) {
                pricing.fanout.start();
                changeAll(pricing, 4);
                pricing.change(FAILING.type(), FAILING.id());
                changeAll(pricing, 3);
                pricing.awaitHeldLedger();
                await().atMost(TIMEOUT).until(() -> database.number("select count(*) from public.revenue") == HISTORY);

                pricing.slowReplays = true;
                pricing.fanout.rebuilds().start("revenue");
                await().atMost(TIMEOUT).until(() -> database.number(REPLAYED) > 0);
                pricing.change("product", "a");
                pricing.change("order", "e");
                await().atMost(TIMEOUT).until(() -> database.number(REPLAYED) > HISTORY / 2);
            }
            try (PricingApplication appender = new PricingApplication(pool)) {
                appender.change("order", "new");
                appender.change(FAILING.type(), FAILING.id());
            }
            assertThat(database.number(REPLAYED)).isLessThan(HISTORY);
            assertThat(database.number("select count(*) from public.ledger")).isEqualTo(BEFORE_THE_FAILURE);
            Dump.write(database, Path.of(args[0]), "pricing", List.of());
        }
    }

    private static void changeAll(PricingApplication pricing, int versions) throws Exception {
        for (int i = 0; i < versions; i++) {
            for (String id : List.of("a", "b", "c", "d", "e")) {
                pricing.change("product", id);
                pricing.change("order", id);
            }
        }
    }
}
