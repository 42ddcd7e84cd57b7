// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.SupportApplication.GIVEN_UP;
import static dev.fanout.postgres.tests.upgrade.SupportApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.SupportApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Children.DiscardResult;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the dump that {@link SupportUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>Five customers and five contracts take turns until each has seven versions. The order of the appends therefore
 *       differs from that of the rebuild, which replays entity by entity.
 *   <li>The tickets "retried" and "given-up" fail. The second one's event is given up, while the first holds the cursor
 *       of "inbox" before both.
 *   <li>"overview" is rebuilt in place. Meanwhile, the first and the last entity get version 8. The node stops about
 *       halfway through the history, between two versions of an entity.
 *   <li>A new customer's event and version 2 of "given-up" stay in the outbox.
 * </ol>
 */
final class SupportDumpGenerator {

    private static final int VERSIONS = 7;
    private static final String REPLAYED = "select count(*) from public.overview where replayed";

    private SupportDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(12)) {
            database.execute(SupportApplication.CREATE_TABLES);
            try (SupportApplication support = new SupportApplication(pool, true)) {
                support.fanout.start();
                for (int version = 1; version <= VERSIONS; version++) {
                    for (String id : List.of("a", "b", "c", "d", "e")) {
                        support.change("customer", id);
                        support.change("contract", id);
                    }
                }
                Drained.await(support.fanout, TIMEOUT);

                support.change("ticket", "retried");
                support.change("ticket", GIVEN_UP.id());
                await().atMost(TIMEOUT)
                        .until(() -> support.fanout.children().discardEvent("inbox", GIVEN_UP, 1, TIMEOUT)
                                == DiscardResult.DISCARDED);

                support.fanout.rebuilds().start("overview");
                await().atMost(TIMEOUT).until(() -> database.number(REPLAYED) > 0);
                support.change("customer", "a");
                support.change("contract", "e");
                await().atMost(TIMEOUT).until(() -> database.number(REPLAYED) > HISTORY / 2);
            }
            try (SupportApplication appender = new SupportApplication(pool, true)) {
                appender.change("customer", "new");
                appender.change("ticket", GIVEN_UP.id());
            }
            assertThat(database.number(REPLAYED) % VERSIONS)
                    .as("replayed versions of the last entity")
                    .isPositive();
            Dump.write(database, Path.of(args[0]), "support", List.of());
        }
    }
}
