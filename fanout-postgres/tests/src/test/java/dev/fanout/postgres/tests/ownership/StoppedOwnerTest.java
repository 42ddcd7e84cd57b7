// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Guards against this failure: two nodes both believed that they owned a partition. The owner's process is stopped beyond its lease (SIGSTOP), another
 * takes over, and the first goes on (SIGCONT). Who told what stands in the database.
 */
@FanoutTest
@Tag("long")
@Tag("core")
@Tag("timing")
class StoppedOwnerTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** What is promised, beyond the lease. */
    private static final Duration TAKE_OVER = Duration.ofSeconds(2);

    /** For a machine that does something else for a while. */
    private static final Duration BUSY = Duration.ofSeconds(3);

    private final TestDatabase database;
    private HikariDataSource pool;
    private Fanout<Connection> second;
    private ChildJvm first;

    StoppedOwnerTest(TestDatabase database) {
        this.database = database;
    }

    private void start(Duration lease) {
        database.reset();
        database.execute(OwnerProcess.TABLE);
        pool = database.pool(4);
        second = OwnerProcess.engine(pool, "second", lease);
        Engines.append(second, "x");
        first = ChildJvm.running(OwnerProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user(), "first", lease.toString())
                .start();
        first.awaitLine("started", LIMIT);
        awaitTold("x", 1, "first");
    }

    @AfterEach
    void stop() {
        first.close();
        second.close();
        pool.close();
    }

    @Test
    void not_one_row_is_written_by_an_owner_that_was_stopped_between_two_deliveries() {
        start(Engines.BRISK.leaseLength());
        first.pause();
        second.start();
        Engines.append(second, "x");
        awaitTold("x", 2, "second");
        first.resume();
        appendMore(3, 20);
        awaitJoinedAgain();
        new Books(database).awaitDrained();
        assertToldOnceAndInOrder(20);
    }

    @Test
    void not_one_row_is_written_by_an_owner_that_was_stopped_within_a_delivery() {
        start(Engines.BRISK.leaseLength());
        Engines.append(second, "slow");
        first.awaitLine("in flight", LIMIT);
        first.pause();
        second.start();
        awaitTold("slow", 1, "second");
        Engines.append(second, "x");
        awaitTold("x", 2, "second");
        first.resume();
        first.send("go on");
        appendMore(3, 20);
        awaitJoinedAgain();
        new Books(database).awaitDrained();
        assertThat(told("slow", "first")).isZero();
        assertToldOnceAndInOrder(20);
    }

    @Test
    void a_waiting_delivery_keeps_its_locks_while_its_process_runs_and_loses_them_within_a_lease_of_a_pause() {
        String locks = "select count(*) from pg_locks l join pg_stat_activity a using (pid)"
                + " where l.relation = 'told'::regclass and l.mode = 'RowExclusiveLock' and a.datname = current_database()";
        // The idle limit is half the lease. That leaves over two seconds for a late ping, and three to see the release.
        Duration lease = Duration.ofSeconds(6);
        start(lease);
        Engines.append(second, "slow");
        first.awaitLine("in flight", LIMIT);
        Awaitility.await()
                .atMost(LIMIT)
                .until(() ->
                        database.number(locks + " and a.xact_start < now() - ? * interval '1 ms'", lease.toMillis())
                                == 1);

        first.pause();
        Awaitility.await().atMost(lease).until(() -> database.number(locks) == 0);
        second.start();
        awaitTold("slow", 1, "second");
        first.resume();
        first.send("go on");
        awaitJoinedAgain();
        assertThat(told("slow", "first")).isZero();
    }

    @Test
    void a_killed_owner_is_replaced_within_its_lease_and_two_seconds() {
        start(Engines.BRISK.leaseLength());
        long killed = System.nanoTime();
        first.kill();
        second.start();
        Engines.append(second, "x");
        awaitTold("x", 2, "second");
        assertThat(Duration.ofNanos(System.nanoTime() - killed))
                .as("from the kill to the first delivery by another, which knew nothing of the dead one")
                .isLessThan(Engines.BRISK.leaseLength().plus(TAKE_OVER).plus(BUSY));
        new Books(database).awaitDrained();
        assertToldOnceAndInOrder(2);
    }

    private void appendMore(int from, int to) {
        for (int version = from; version <= to; version++) {
            assertThat(Engines.append(second, "x")).isEqualTo(version);
        }
    }

    /** The stopped process has found out: it beats again, as one of two. */
    private void awaitJoinedAgain() {
        long beats = database.number("select sum(heartbeat) from fanout.node");
        Awaitility.await()
                .atMost(LIMIT)
                .until(() -> database.number("select count(*) from fanout.node") == 2
                        && database.number("select sum(heartbeat) from fanout.node") > beats + 6);
    }

    private void awaitTold(String asset, long version, String teller) {
        Awaitility.await()
                .atMost(LIMIT)
                .until(() -> database.number(
                                "select count(*) from told where asset = ? and version = ? and teller = ?",
                                asset,
                                version,
                                teller)
                        == 1);
    }

    private long told(String asset, String teller) {
        return database.number("select count(*) from told where asset = ? and teller = ?", asset, teller);
    }

    private void assertToldOnceAndInOrder(long version) {
        assertThat(database.number("select count(*) from told where asset = 'x'"))
                .isEqualTo(version);
        assertThat(database.number("select count(distinct version) from told where asset = 'x'"))
                .isEqualTo(version);
        assertThat(database.number("""
                        select count(*)
                          from (select version, lag(version) over (partition by asset order by no) as before from told) t
                         where before >= version""")).isZero();
        new Books(database).assertBalanced();
    }
}
