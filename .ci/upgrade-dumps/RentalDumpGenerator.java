// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.RentalApplication.ACTIVE;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.PAUSED;
import static dev.fanout.postgres.tests.upgrade.RentalApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Writes the dump that {@link RentalUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>Five members and five rentals take turns until each has seven versions, so a replay by entity or by stream
 *       would differ from the order of the appends.
 *   <li>An item fails in one instance of "webhooks". That instance is then paused, with a retry and with new items.
 *   <li>An invoice passes a parked tariff in "charges". The tariff is requeued, so only {@code order_broken} remains.
 *   <li>The second version starts the backfill of "usage". Meanwhile, a member and a rental get version 8. The node
 *       stops about halfway through the history.
 *   <li>A process of the first version appends a new member and a new rental, whose events stay in the outbox.
 * </ol>
 */
final class RentalDumpGenerator {

    private static final String USAGE = "select count(*) from public.journal where writer = 'usage'";
    private static final String CHARGES = "select count(*) from public.journal where writer = 'charges'";
    private static final String SENT = "select count(*) from public.journal where writer = '" + ACTIVE + "'";

    private RentalDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(12)) {
            database.execute(RentalApplication.CREATE_TABLE);
            try (RentalApplication first = RentalApplication.firstVersion(pool)) {
                first.webhooks.register(List.of(InstanceSpec.of(ACTIVE), InstanceSpec.of(PAUSED)));
                first.fanout.start();
                writeHistory(first);
                Drained.await(first.fanout, TIMEOUT);
                List<Queue.Item> claimed = first.webhooks.claim(PAUSED, 1, Duration.ofMinutes(1));
                assertThat(first.webhooks.fail(claimed, "status 503").done()).hasSize(1);
                first.webhooks.pause(PAUSED);
                first.consume();
                await().atMost(TIMEOUT).until(() -> database.number(SENT) == HISTORY / 2);
                breakOrder(first, database);
                Drained.await(first.fanout, TIMEOUT);
            }
            try (RentalApplication second = RentalApplication.secondVersion(pool)) {
                second.slowReplays = true;
                second.fanout.start();
                second.consume();
                await().atMost(TIMEOUT).until(() -> database.number(USAGE) > 0);
                second.change("member", "a");
                second.change("rental", "e");
                await().atMost(TIMEOUT).until(() -> database.number(SENT) == HISTORY / 2 + 1);
                await().atMost(TIMEOUT).until(() -> database.number(USAGE) > HISTORY / 2);
            }
            try (RentalApplication appender = RentalApplication.firstVersion(pool)) {
                appender.change("member", "new");
                appender.change("rental", "new");
                assertThat(appender.orderWarnings()).hasSize(1);
            }
            assertThat(database.number(USAGE)).isLessThan(HISTORY);
            Dump.write(database, Path.of(args[0]), "rentals", List.of());
        }
    }

    private static void writeHistory(RentalApplication rentals) throws Exception {
        for (int version = 1; version <= 7; version++) {
            for (String id : List.of("a", "b", "c", "d", "e")) {
                rentals.change("member", id);
                rentals.change("rental", id);
            }
        }
    }

    private static void breakOrder(RentalApplication rentals, TestDatabase database) throws Exception {
        rentals.rejectsTariffs = true;
        rentals.change("tariff", "day");
        rentals.change("invoice", "a");
        await().atMost(TIMEOUT).until(() -> !rentals.orderWarnings().isEmpty());
        await().atMost(TIMEOUT)
                .until(() -> !rentals.fanout.children().parked("charges").isEmpty());
        rentals.rejectsTariffs = false;
        rentals.fanout.children().requeue("charges");
        await().atMost(TIMEOUT).until(() -> database.number(CHARGES) == 2);
        await().atMost(TIMEOUT)
                .until(() -> rentals.fanout.children().parked("charges").isEmpty());
    }
}
