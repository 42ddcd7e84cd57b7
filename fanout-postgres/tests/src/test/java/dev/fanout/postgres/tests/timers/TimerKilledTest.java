// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static dev.fanout.postgres.tests.timers.TimersContract.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Instant;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills a node after it has appended the events of a batch of timers, and before it commits. */
@FanoutTest
@Tag("long")
@Tag("core")
class TimerKilledTest {

    private static final int TIMERS = 600;

    /** Blocks the first transaction that deletes timers, for as long as the test holds the advisory lock. */
    private static final String BLOCK_FIRST_BATCH = """
            create sequence batches;
            create function block_first() returns trigger language plpgsql set lock_timeout = 0 as $$
            begin
                if nextval('public.batches') = 1 then perform pg_advisory_xact_lock(43); end if;
                return null;
            end $$;
            create trigger block_first after delete on fanout.timer for each statement execute function block_first()
            """;

    /** The node that the test kills. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) throws IOException {
            OwnProcess.run(arguments, 4, TimerKilledTest::engine);
        }
    }

    private static Fanout<Connection> engine(DataSource pool) {
        return Engines.on(pool)
                .settings(Engines.BRISK.leaseLength(Engines.PATIENCE))
                .build();
    }

    @Test
    void the_other_node_fires_each_timer_exactly_once(TestDatabase database) throws Exception {
        try (Fanout<Connection> survivor = engine(database.pool(4));
                Connection holder = database.connect();
                Statement lock = holder.createStatement()) {
            database.execute(BLOCK_FIRST_BATCH);
            lock.execute("select pg_advisory_lock(43)");
            survivor.inTransaction(tx -> {
                for (int i = 0; i < TIMERS; i++) {
                    survivor.schedule(tx, "key-" + i, Instant.EPOCH, Engines.renamed("asset-" + i));
                }
                return tx;
            });
            try (ChildJvm node = ChildJvm.running(Node.class)
                    .options("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                    .arguments(database.jdbcUrl(), database.user())
                    .start()) {
                node.awaitLine("^started$", Engines.PATIENCE.multipliedBy(3));
                await().until(() -> database.number("select count(*) from batches where is_called") == 1);
                survivor.start();
                await().until(() -> database.number("select count(*) from fanout.timers") < TIMERS);
                assertThat(database.number("select count(*) from fanout.timers"))
                        .isPositive();
                node.kill();
            }
            lock.execute("select pg_advisory_unlock(43)");

            await().until(() -> database.number("select count(*) from fanout.timers") == 0);
        }
        assertThat(database.number("select count(*) from fanout.entity where version = 1"))
                .isEqualTo(TIMERS);
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(TIMERS);
        assertThat(database.number("select (select count(*) from fanout.outbox) + (select count(*) from fanout.log)"))
                .isEqualTo(TIMERS);
    }
}
