// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The process that fills lines is killed in the transaction in which it does, and another takes over. */
@FanoutTest
@Tag("long")
@Tag("core")
class QueueKilledTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final TestDatabase database;

    QueueKilledTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void a_killed_fan_out_leaves_nothing_out_and_repeats_nothing() throws Exception {
        try (HikariDataSource pool = database.pool(3);
                Fanout<Connection> appender = Reviews.on(pool, 2).build()) {
            Reviews.of(appender).register(InstanceSpec.of("one"));
            for (int round = 0; round < Integer.getInteger("fanout.kills", 1); round++) {
                Reviews.of(appender).register(InstanceSpec.of("late-" + round).fromBeginning());
                append(appender);
                killInFlight();
            }
            try (ChildJvm last = process()) {
                last.awaitLine("started", LIMIT);
                new Books(database).awaitDrained();
                await().atMost(Engines.PATIENCE)
                        .until(() -> database.number("select count(*) from fanout.queue_behind") == 0);
            }
        }
        for (String instance : database.column("select id from fanout.queue_instance")) {
            new Reviews(database).assertWhole(instance);
        }
    }

    private static void append(Fanout<Connection> appender) throws Exception {
        appender.inTransaction(tx -> appender.append(
                tx,
                IntStream.range(0, 200)
                        .mapToObj(i -> Engines.renamed("asset-" + i % 13))
                        .toList()));
    }

    /** Whoever fills a line locks its instance first: held by another, the process waits there, within its transaction. */
    private void killInFlight() throws Exception {
        try (Connection holder = database.connect();
                Statement statement = holder.createStatement();
                ChildJvm engine = process()) {
            holder.setAutoCommit(false);
            statement.execute("select from fanout.queue_instance where id = 'one' for update");
            await().atMost(LIMIT)
                    .until(() -> database.number("select count(*) from pg_stat_activity where wait_event_type = 'Lock'"
                                    + " and query like '%fanout lock-queue-instances%'")
                            > 0);
            engine.kill();
            holder.rollback();
        }
    }

    private ChildJvm process() {
        return ChildJvm.running(QueueProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user())
                .start();
    }
}
