// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Adds a read model while an old replica relays and appends for four tenants. One node is killed during the replays, and one
 * during the live events. The model must equal one that was there from the start, also after a blue/green rebuild.
 */
@FanoutTest
@Tag("long")
class AddedModelKilledTest {

    private final List<Sales> tenants =
            Stream.of("acme", "bolt", "cato", "dune").map(Sales::new).toList();
    private final CountDownLatch stop = new CountDownLatch(1);

    @Test
    void a_model_that_is_added_under_writers_and_kills_equals_one_from_the_start(TestDatabase database)
            throws Exception {
        RevenueTable.create(database);
        try (HikariDataSource pool = database.pool(12);
                Fanout<Connection> old = AddedModelProcess.oldRelease(pool).build()) {
            old.start();
            List<FutureTask<Void>> writers =
                    tenants.stream().map(sales -> write(old, sales)).toList();
            try {
                await().atMost(Engines.PATIENCE)
                        .until(() -> tenants.stream().mapToInt(Sales::events).sum() > 200);
                killDuringCall(database, true);
                killDuringCall(database, false);
            } finally {
                stop.countDown();
                for (FutureTask<Void> writer : writers) {
                    writer.get();
                }
            }
            try (Fanout<Connection> fanout = AddedModelProcess.newRelease(pool, event -> {})) {
                fanout.start();
                assertEqual(database, fanout);

                fanout.rebuilds().start(AddedModelProcess.ADDED, Rebuilds.Option.BESIDE);
                assertThat(fanout.rebuilds().await(AddedModelProcess.ADDED, Engines.PATIENCE, progress -> {}))
                        .map(Rebuild::state)
                        .contains(Rebuild.State.DONE);
                assertEqual(database, fanout);
            }
        }
    }

    /** Pauses longer after each write, so that a slow machine does not also get a much longer history. */
    private FutureTask<Void> write(Fanout<Connection> fanout, Sales sales) {
        Random random = new Random(sales.tenant().hashCode());
        FutureTask<Void> task = new FutureTask<>(() -> {
            long pauseMillis = 0;
            do {
                sales.write(fanout, random);
                pauseMillis += 10;
            } while (!stop.await(pauseMillis, TimeUnit.MILLISECONDS));
            return null;
        });
        Engines.ASIDE.execute(task);
        return task;
    }

    private static void killDuringCall(TestDatabase database, boolean replayed) {
        try (ChildJvm node = ChildJvm.running(AddedModelProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user(), "" + replayed, "90")
                .start()) {
            node.awaitLine("in flight", Engines.PATIENCE);
            node.kill();
        }
    }

    private void assertEqual(TestDatabase database, Fanout<Connection> fanout) {
        Drained.await(fanout, Engines.PATIENCE);
        assertThat(RevenueTable.lateEvents(database)).isEmpty();
        for (Sales sales : tenants) {
            assertThat(RevenueTable.lastOrdinal(database, AddedModelProcess.ADDED, sales.tenant()))
                    .isEqualTo(sales.events());
            assertThat(RevenueTable.rows(database, AddedModelProcess.ADDED, sales.tenant()))
                    .isEqualTo(RevenueTable.rows(database, AddedModelProcess.FIRST, sales.tenant()))
                    .isEqualTo(sales.revenue());
        }
    }
}
