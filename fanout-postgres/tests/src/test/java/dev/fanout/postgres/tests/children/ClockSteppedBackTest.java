// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.virtual.ReadingStore;
import java.sql.Connection;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The database's clock stepped back: the newest record of the log lies ahead of it. */
@FanoutTest
@Tag("long")
class ClockSteppedBackTest {

    private static final Duration DELAY = Duration.ofMillis(500);
    private static final int EVENTS = 10;

    private final TestDatabase database;
    private final Queue<Long> ages = new ConcurrentLinkedQueue<>();
    private final AtomicInteger looks = new AtomicInteger();
    private HikariDataSource pool;

    ClockSteppedBackTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void nothing_is_early_while_the_clock_is_an_hour_behind_and_nobody_looks_for_it_all_the_time() {
        theNewestRecordIsAheadBy("1 hour");
        try (Fanout<Connection> fanout = engine()) {
            append(fanout);
            assertThat(looks.getAndSet(0))
                    .as("looks at the start, and not one for each append")
                    .isLessThan(EVENTS);
            await().atMost(Engines.PATIENCE)
                    .pollInterval(Duration.ofMillis(100))
                    .during(DELAY.multipliedBy(4))
                    .until(ages::isEmpty);
            assertThat(looks).as("looks while nothing happens").hasValueLessThan(4);
            assertTimesOnlyGrow();
        }
        new Books(database).assertBalanced();
    }

    @Test
    void all_is_due_in_time_once_the_clock_has_caught_up_and_what_comes_then_has_the_time_of_the_clock() {
        theNewestRecordIsAheadBy("2 seconds");
        try (Fanout<Connection> fanout = engine()) {
            append(fanout);
            await().atMost(Engines.PATIENCE).until(() -> ages.size() == EVENTS + 1);
            append(fanout);
            await().atMost(Engines.PATIENCE).until(() -> ages.size() == 2 * EVENTS + 1);
            assertThat(database.number("select count(distinct committed_at) from fanout.log"))
                    .as("times: one while the clock was behind, others afterwards")
                    .isGreaterThan(1);
            assertThat(database.number("select count(*) from fanout.log where committed_at > clock_timestamp()"))
                    .isZero();
        }
        assertThat(ages).allMatch(age -> age >= DELAY.toMillis());
        assertThat(looks).as("looks at the log by the delay child").hasValueLessThan(4 * EVENTS);
        assertTimesOnlyGrow();
        new Books(database).assertBalanced();
    }

    /** What is left of an hour in which the clock was wrong, once it is set right. */
    private void theNewestRecordIsAheadBy(String time) {
        try (Fanout<Connection> before = Engines.on(pool).build()) {
            before.start();
            Engines.append(before, "before");
            await().atMost(Engines.PATIENCE).until(() -> published() == 1);
        }
        database.execute("update fanout.log set committed_at = clock_timestamp() + interval '" + time + "'");
    }

    private Fanout<Connection> engine() {
        Fanout<Connection> fanout =
                Fanout.builder(counted(Storage.of(PostgresStore.of(pool))).asStore()).settings(Engines.BRISK).stream(
                                Engines.STREAM, stream -> stream.entities("asset"))
                        .child(
                                "later",
                                child -> child.of(Engines.STREAM)
                                        .fromBeginning()
                                        .delay(DELAY)
                                        .projection(this::told))
                        .build();
        fanout.start();
        return fanout;
    }

    private void append(Fanout<Connection> fanout) {
        long before = published();
        for (int i = 0; i < EVENTS; i++) {
            Engines.append(fanout, "asset-" + i % 3);
        }
        await().atMost(Engines.PATIENCE).until(() -> published() == before + EVENTS);
    }

    private Outcome told(Event event) {
        ages.add(database.number("select (extract(epoch from clock_timestamp() - l.committed_at) * 1000)::bigint"
                + " from fanout.log l join fanout.event e on e.seq = l.event_seq where e.id = '" + event.id() + "'"));
        return Outcome.applied();
    }

    private long published() {
        return database.number("select count(*) from fanout.log");
    }

    private void assertTimesOnlyGrow() {
        assertThat(database.number("select count(*) from (select committed_at,"
                        + " lag(committed_at) over (partition by stream, partition order by position) as before"
                        + " from fanout.log) t where committed_at < before"))
                .as("records that are older than the one before them")
                .isZero();
    }

    /** Counts how often a delay child looks. */
    private Storage<Connection> counted(Storage<Connection> store) {
        return ReadingStore.around(store, (log, partition, from, limit, bytes, delay) -> {
            looks.addAndGet(delay.isZero() ? 0 : 1);
            return log.read(partition, from, limit, bytes, delay);
        });
    }
}
