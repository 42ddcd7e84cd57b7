// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.PricingApplication.BEFORE_THE_FAILURE;
import static dev.fanout.postgres.tests.upgrade.PricingApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.PricingApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuild;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens a dump of schema V45 that release 0.9.0 wrote. {@code PricingDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class PricingUpgradeTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_strict_child_stays_held_and_the_rebuild_resumes_in_order(boolean restored, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "pricing", Duration.ofHours(1));
            if (!restored) {
                database.execute(SupportUpgradeTest.ADOPT_DATABASE);
            }
            List<String> replayedBefore = database.column("select no from public.revenue order by no");
            assertThat(replayedBefore).hasSizeBetween(HISTORY / 2, HISTORY - 1);

            try (PricingApplication pricing = new PricingApplication(database.pool(12))) {
                pricing.change("order", "c");
                pricing.fanout.start();

                Rebuild rebuild = pricing.fanout
                        .rebuilds()
                        .await("revenue", TIMEOUT, progress -> {})
                        .orElseThrow();
                assertThat(rebuild.state()).isEqualTo(Rebuild.State.DONE);
                assertThat(rebuild.cause()).isEmpty();
                pricing.awaitHeldLedger();
                assertThat(events(database, "ledger")).hasSize(BEFORE_THE_FAILURE);
                assertThat(pricing.fanout.children().parked("ledger")).isEmpty();

                pricing.failing = false;
                Drained.await(pricing.fanout, TIMEOUT);
            }

            List<String> appended = events(database, "appended");
            assertThat(appended).hasSize(HISTORY + 5);
            assertThat(events(database, "ledger")).isEqualTo(appended);
            assertThat(events(database, "revenue")).isEqualTo(appended);
            assertThat(database.column("select no from public.revenue where replayed order by no"))
                    .hasSize(HISTORY)
                    .containsAll(replayedBefore);
        }
    }

    private static List<String> events(TestDatabase database, String table) {
        return database.column("select entity || ' ' || version from public." + table + " order by no");
    }
}
