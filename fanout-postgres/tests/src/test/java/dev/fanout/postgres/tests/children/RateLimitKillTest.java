// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asserts only the upper bound of the rate, which holds on a machine of any speed. */
@FanoutTest
@Tag("long")
class RateLimitKillTest {

    private static final int RATE = 50;
    private static final int EVENTS = 1_000;

    /** The node that is killed. */
    public static final class Victim {
        private Victim() {}

        public static void main(String[] arguments) throws Exception {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(arguments[0]);
            pool.setUsername(arguments[1]);
            pool.setPassword(arguments[2]);
            node(pool, "victim").start();
            Thread.currentThread().join();
        }
    }

    @Test
    void two_nodes_stay_within_the_rate_and_lose_nothing_when_one_is_killed(TestDatabase database) throws Exception {
        database.execute(
                "create table call (entity text primary key, node text, at timestamptz default clock_timestamp())");
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> survivor = node(pool, "survivor");
                ChildJvm victim = ChildJvm.running(Victim.class)
                        .arguments(database.jdbcUrl(), database.user(), database.password())
                        .start()) {
            survivor.start();
            await().atMost(PATIENCE)
                    .until(() -> database.number(
                                    "select count(distinct owner) from fanout.lag where resource like 'child/%'")
                            == 2);
            survivor.inTransaction(tx -> survivor.append(
                    tx,
                    IntStream.range(0, EVENTS)
                            .mapToObj(n -> Engines.renamed("e" + n))
                            .toList()));
            await().atMost(PATIENCE)
                    .until(() -> database.number("select count(*) from call where node = 'victim'") >= RATE);

            victim.kill();
            await().atMost(PATIENCE)
                    .until(() -> database.number(
                                    "select count(*) from fanout.lag where resource like 'child/%' and owner = 'survivor'")
                            == 8);
            long seen = database.number("select count(*) from call");
            long permitted = database.number(
                    "select ceil(extract(epoch from clock_timestamp() - (select min(committed_at) from fanout.log)) * ?)",
                    RATE);
            assertThat(seen).isLessThanOrEqualTo(permitted + RATE / 5);

            survivor.rateLimits().set(Target.ofChild("partner"), Rate.perSecond(100_000));
            await().atMost(PATIENCE).until(() -> database.number("select count(*) from call") == EVENTS);
            assertThat(survivor.children().parked("partner")).isEmpty();
        }
    }

    private static Fanout<Connection> node(DataSource pool, String name) {
        return Engines.on(pool, 8)
                .nodeName(name)
                .child(
                        "partner",
                        child -> child.of(STREAM).rate(Rate.perSecond(RATE)).transactional((event, tx) -> {
                            try (PreparedStatement insert =
                                    tx.prepareStatement("insert into call (entity, node) values (?, ?)")) {
                                insert.setString(1, event.entity().id());
                                insert.setString(2, name);
                                insert.execute();
                            }
                            return Outcome.applied();
                        }))
                .build();
    }
}
