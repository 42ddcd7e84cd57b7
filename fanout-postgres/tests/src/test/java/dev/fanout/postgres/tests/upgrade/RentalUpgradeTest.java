// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.RentalApplication.ACTIVE;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.PAUSED;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.fanout.Queue;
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

/** Opens a dump of schema V50 that release 0.10.0 wrote. {@code RentalDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class RentalUpgradeTest {

    /** The events of each type: those of the history, and one each from the backfill's time, the outbox and this test. */
    private static final int EVENTS_PER_TYPE = HISTORY / 2 + 3;

    private static final String APPENDED_RENTALS = "writer = 'application' and type = 'rental'";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_backfill_resumes_in_order_and_the_pause_and_the_warning_stay(boolean restored, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "rentals", Duration.ofHours(1));
            if (!restored) {
                database.execute(SupportUpgradeTest.ADOPT_DATABASE);
            }
            assertThat(events(database, "writer = 'usage'")).hasSizeBetween(HISTORY / 2, HISTORY - 1);

            try (RentalApplication rentals = RentalApplication.secondVersion(database.pool(12))) {
                rentals.change("member", "c");
                rentals.change("rental", "c");
                rentals.fanout.start();
                rentals.consume();

                Rebuild backfill = rentals.fanout
                        .rebuilds()
                        .await("usage", TIMEOUT, progress -> {})
                        .orElseThrow();
                assertThat(backfill.state()).isEqualTo(Rebuild.State.DONE);
                assertThat(backfill.cause()).isEmpty();
                Drained.await(rentals.fanout, TIMEOUT);

                awaitAllRentals(database, ACTIVE);
                assertPausedWithItsItems(rentals.webhooks, database);
                rentals.webhooks.resume(PAUSED);
                awaitAllRentals(database, PAUSED);

                assertThat(rentals.orderWarnings()).singleElement().satisfies(warning -> {
                    assertThat(warning.subject()).isEqualTo("charges");
                    assertThat(warning.cause()).contains("invoice/a version 1", "tariff/day version 1");
                });
            }

            List<String> appended = events(database, "writer = 'application' and type in ('member', 'rental')");
            assertThat(appended).hasSize(2 * EVENTS_PER_TYPE);
            assertThat(events(database, "writer = 'usage'")).isEqualTo(appended);
            assertThat(events(database, "writer = 'usage' and replayed")).isEqualTo(appended.subList(0, HISTORY));
            assertThat(List.of(ACTIVE, PAUSED))
                    .allSatisfy(instance -> assertThat(versionsByEntity(database, "writer = '" + instance + "'"))
                            .isEqualTo(versionsByEntity(database, APPENDED_RENTALS)));
            assertThat(events(database, "writer = 'charges'")).containsExactly("invoice a 1", "tariff day 1");
        }
    }

    private static void assertPausedWithItsItems(Queue webhooks, TestDatabase database) {
        assertThat(webhooks.paused(10)).singleElement().satisfies(status -> {
            assertThat(status.instance()).isEqualTo(PAUSED);
            assertThat(status.lastFailure()).isEqualTo("status 503");
        });
        assertThat(webhooks.depths(10))
                .extracting(Queue.Depth::instance, Queue.Depth::items, Queue.Depth::dead)
                .contains(tuple(PAUSED, (long) EVENTS_PER_TYPE, 0L));
        assertThat(webhooks.claim(PAUSED, 1, TIMEOUT)).isEmpty();
        assertThat(events(database, "writer = '" + PAUSED + "'")).isEmpty();
    }

    private static void awaitAllRentals(TestDatabase database, String instance) {
        await().atMost(TIMEOUT)
                .until(() -> events(database, "writer = '" + instance + "'").size() >= EVENTS_PER_TYPE);
    }

    private static List<String> events(TestDatabase database, String condition) {
        return database.column(
                "select concat_ws(' ', type, id, version) from public.journal where " + condition + " order by no");
    }

    /** A queue keeps only each entity's order. */
    private static List<String> versionsByEntity(TestDatabase database, String condition) {
        return database.column(
                "select id || ' ' || version from public.journal where " + condition + " order by id, no");
    }
}
