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
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares a projection that joins entities with a model, after each way of filling it. Each time, a node is killed
 * inside a delivery's transaction, and a writer per tenant continues until another node has taken over.
 *
 * <p>{@code -Dfanout.seed=N} fixes each tenant's sequence of events and the calls at which nodes are killed, but not the
 * timing. An odd seed uses three partitions by tenant, and an even seed one partition. {@code -Dfanout.kills=N} sets the
 * kills per phase.
 */
@FanoutTest
@Tag("long")
class JoinedProjectionKilledTest {

    private static final long SEED = Long.getLong("fanout.seed", 1);
    private static final int KILLS = Integer.getInteger("fanout.kills", 1);
    private static final int PARTITIONS = SEED % 2 == 0 ? 1 : 3;

    private record Writer(Sales sales, Random random) {}

    private final Random random = new Random(SEED);
    private final List<Writer> writers = new ArrayList<>();
    private final TestDatabase database;
    private final HikariDataSource pool;

    /** Appends and operates, but never delivers. */
    private final Fanout<Connection> client;

    JoinedProjectionKilledTest(TestDatabase database) {
        RevenueTable.create(database);
        this.database = database;
        this.pool = database.pool(12);
        this.client = JoiningProcess.engine(pool, PARTITIONS, (child, event) -> {});
        for (String tenant : List.of("acme", "bolt", "cato", "dune")) {
            writers.add(new Writer(new Sales(tenant), new Random(random.nextLong())));
        }
    }

    @AfterEach
    void close() {
        try (pool) {
            client.close();
        }
    }

    @Test
    void the_table_equals_the_model_live_from_a_backlog_and_after_both_kinds_of_rebuild() throws Exception {
        client.children().pause(JoiningProcess.BACKLOG);
        runPhase("live", JoiningProcess.LIVE, false);

        client.children().resume(JoiningProcess.BACKLOG);
        runPhase("from a backlog", JoiningProcess.BACKLOG, false);

        client.rebuilds().start(JoiningProcess.LIVE);
        runPhase("rebuilt in place", JoiningProcess.LIVE, true);

        client.rebuilds().start(JoiningProcess.LIVE, Rebuilds.Option.BESIDE);
        runPhase("rebuilt blue/green", JoiningProcess.LIVE, true);

        assertThat(database.column(
                        "select distinct generation::text from sales_value where child = ?", JoiningProcess.LIVE))
                .containsExactly("1");
        assertEqualsModel("beside the rebuilds", JoiningProcess.BACKLOG);
    }

    private void runPhase(String phase, String child, boolean rebuilding) throws Exception {
        CountDownLatch stop = new CountDownLatch(1);
        List<FutureTask<Void>> tasks =
                writers.stream().map(writer -> start(writer, stop)).toList();
        try (Fanout<Connection> successor = JoiningProcess.engine(pool, PARTITIONS, (name, event) -> {})) {
            try {
                for (int i = 0; i < KILLS; i++) {
                    killDuringCall(child, rebuilding);
                }
                successor.start();
                if (rebuilding) {
                    assertThat(successor.rebuilds().await(child, Engines.PATIENCE, progress -> {}))
                            .map(Rebuild::state)
                            .contains(Rebuild.State.DONE);
                } else {
                    awaitCaughtUp(successor, child);
                }
            } finally {
                stop.countDown();
                for (FutureTask<Void> task : tasks) {
                    task.get();
                }
            }
            awaitCaughtUp(successor, JoiningProcess.LIVE);
            awaitCaughtUp(successor, rebuilding ? JoiningProcess.BACKLOG : child);
        }
        assertEqualsModel(phase, child);
    }

    /** Pauses longer after each write, so that a slow machine does not also get a much longer history. */
    private FutureTask<Void> start(Writer writer, CountDownLatch stop) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            long pauseMillis = 0;
            do {
                writer.sales().write(client, writer.random());
                pauseMillis += 60;
            } while (!stop.await(pauseMillis, TimeUnit.MILLISECONDS));
            return null;
        });
        Engines.ASIDE.execute(task);
        return task;
    }

    private void killDuringCall(String child, boolean replayed) {
        int call = random.nextInt(60, 100);
        try (ChildJvm node = ChildJvm.running(JoiningProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user(), "" + PARTITIONS, child, "" + replayed, "" + call)
                .start()) {
            node.awaitLine("in flight", Engines.PATIENCE);
            node.kill();
        }
    }

    /** Waits until the child has applied the newest event that each tenant has now. */
    private void awaitCaughtUp(Fanout<Connection> node, String child) {
        for (Writer writer : writers) {
            int ordinal = writer.sales().events();
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(RevenueTable.lastOrdinal(
                                    database, child, writer.sales().tenant()))
                            .as(() -> child + " " + RevenueTable.lateEvents(database) + " "
                                    + node.status().problems())
                            .isGreaterThanOrEqualTo(ordinal));
        }
    }

    private void assertEqualsModel(String phase, String child) {
        assertThat(RevenueTable.lateEvents(database))
                .as("seed %d, %s", SEED, phase)
                .isEmpty();
        for (Writer writer : writers) {
            Sales sales = writer.sales();
            assertThat(RevenueTable.rows(database, child, sales.tenant()))
                    .as("seed %d, %s, tenant %s", SEED, phase, sales.tenant())
                    .isEqualTo(sales.revenue());
        }
    }
}
