// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Ears;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Guards against this failure: leadership stayed until its timeout; a slow handler blocked everybody. */
@FanoutTest
@Tag("long")
class TakeOverTest {

    private static final int ROUNDS = 5;

    private final TestDatabase database;

    TakeOverTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    @Tag("timing")
    void an_engine_that_closes_is_replaced_within_a_second() {
        List<Duration> took = new ArrayList<>();
        Deque<Fanout<Connection>> engines = new ArrayDeque<>();
        Diary diary = new Diary();
        try (HikariDataSource pool = database.pool(8)) {
            try {
                engines.add(engine(pool, diary, new Ears()));
                Engines.append(engines.getLast(), "x");
                diary.awaitLine("x", 1);
                for (int round = 0; round < ROUNDS; round++) {
                    took.add(replaceFirst(engines, pool, diary, round + 2));
                }
            } finally {
                engines.forEach(Fanout::close);
            }
        }
        took.sort(null);
        // the median, for a machine that does something else for a second; the lease is ten
        assertThat(took.get(ROUNDS / 2)).as("all: %s", took).isLessThan(Duration.ofSeconds(1));
        assertThat(took.get(ROUNDS - 1)).as("all: %s", took).isLessThan(Duration.ofSeconds(8));
        diary.assertToldOnceInOrder();
        new Books(database).assertBalanced();
    }

    private Duration replaceFirst(Deque<Fanout<Connection>> engines, HikariDataSource pool, Diary diary, long version) {
        Ears ears = new Ears();
        engines.add(engine(pool, diary, ears));
        awaitTwoNodes();
        long closed = System.nanoTime();
        engines.remove().close();
        Engines.append(engines.getLast(), "x");
        diary.awaitLine("x", version);
        Duration took = Duration.ofNanos(System.nanoTime() - closed);
        ears.awaitTaken("lane/0", "child/search/0");
        return took;
    }

    /** With the defaults, and their lease of ten seconds. */
    private static Fanout<Connection> engine(HikariDataSource pool, Diary diary, Ears ears) {
        Fanout<Connection> fanout = Engines.on(pool)
                .settings(Settings.defaults())
                .listener(ears)
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM).projection(diary).fromBeginning())
                .build();
        fanout.start();
        return fanout;
    }

    private void awaitTwoNodes() {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> database.number("select count(*) from fanout.node") == 2);
    }

    @Test
    void while_user_code_runs_no_connection_is_held_and_no_lock() throws Exception {
        database.reset();
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        Diary other = new Diary();
        try (HikariDataSource pool = database.pool(1)) {
            Fanout<Connection> fanout = Engines.on(pool)
                    .child(
                            "slow",
                            child -> child.of(Engines.STREAM)
                                    .projection(event -> {
                                        entered.countDown();
                                        go.await();
                                        return Outcome.applied();
                                    })
                                    .fromBeginning())
                    .child(
                            "other",
                            child -> child.of(Engines.STREAM).projection(other).fromBeginning())
                    .build();
            fanout.start();
            Engines.append(fanout, "x");
            entered.await();
            Engines.append(fanout, "x");
            other.awaitLine("x", 2);

            awaitNothingHeld();
            assertThat(fanout.status().isDrained()).isFalse();

            go.countDown();
            new Books(database).awaitDrained();
            fanout.close();
        }
        new Books(database).assertBalanced();
    }

    @Test
    void while_a_consumer_works_no_connection_is_held_and_no_lock() throws Exception {
        database.reset();
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        try (HikariDataSource pool = database.pool(1);
                Fanout<Connection> fanout = Engines.on(pool)
                        .child("reviews", child -> child.of(Engines.STREAM).queue())
                        .build()) {
            Queue reviews = fanout.queue("reviews");
            reviews.register(InstanceSpec.of("slow"));
            fanout.start();
            reviews.consume(ConsumerSpec.of(item -> {
                entered.countDown();
                go.await();
                return Outcome.applied();
            }));
            Engines.append(fanout, "x");
            entered.await();
            Engines.append(fanout, "x");
            awaitItems(reviews, 2);
            awaitNothingHeld();

            go.countDown();
            awaitItems(reviews, 0);
        }
    }

    private static void awaitItems(Queue queue, int items) {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> queue.depths(EntityRef.DEFAULT_TENANT, 1).stream()
                                .mapToLong(Queue.Depth::items)
                                .sum()
                        == items);
    }

    /** There is a moment in which no session is in a transaction or has locked a row. */
    private void awaitNothingHeld() {
        Awaitility.await().atMost(Engines.PATIENCE).until(() -> database.number("""
                                    select count(*) from pg_stat_activity a left join pg_locks l on l.pid = a.pid
                                     where a.datname = current_database() and a.pid <> pg_backend_pid()
                                       and (a.state <> 'idle' or l.locktype in ('transactionid', 'tuple', 'relation'))""") == 0);
    }
}
