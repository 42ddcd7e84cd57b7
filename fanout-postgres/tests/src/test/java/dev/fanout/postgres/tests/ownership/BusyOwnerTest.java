// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Guards against this failure: heartbeats starved among handlers, or ended before the last handler did. */
@FanoutTest
@Tag("long")
@Tag("core")
class BusyOwnerTest {

    private static final int CHILDREN = 12;
    private static final int POOL = 4;
    /** At two a second, these take longer than a lease of three seconds. */
    private static final int BEATS = 9;

    private final TestDatabase database;
    private final CountDownLatch entered = new CountDownLatch(CHILDREN);
    private final CountDownLatch go = new CountDownLatch(1);
    private final AtomicInteger told = new AtomicInteger();
    private final List<String> lost = new CopyOnWriteArrayList<>();
    private HikariDataSource pool;
    private HikariDataSource others;
    private Fanout<Connection> busy;
    private Fanout<Connection> idle;

    BusyOwnerTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() throws InterruptedException {
        database.reset();
        pool = database.pool(POOL);
        others = database.pool(POOL);
        busy = engine(pool);
        busy.start();
        Engines.append(busy, "x");
        assertThat(entered.await(60, TimeUnit.SECONDS)).isTrue();
        idle = engine(others);
    }

    @AfterEach
    void stop() {
        go.countDown();
        busy.close();
        idle.close();
        pool.close();
        others.close();
    }

    /** Every child's worker is in a call that does not return before it is told to. */
    private Fanout<Connection> engine(HikariDataSource on) {
        FanoutBuilder<Connection> builder = Engines.on(on).listener(new FanoutListener() {
            @Override
            public void leaseLost(String resource) {
                lost.add(resource);
            }
        });
        for (int i = 0; i < CHILDREN; i++) {
            builder.child(
                    "child-" + i,
                    child -> child.of(Engines.STREAM)
                            .projection(event -> {
                                told.incrementAndGet();
                                entered.countDown();
                                go.await();
                                return Outcome.applied();
                            })
                            .fromBeginning());
        }
        return builder.build();
    }

    @Test
    void the_lease_is_kept_while_every_worker_is_busy_for_longer_and_the_pool_is_empty() throws Exception {
        List<Connection> taken = new ArrayList<>();
        for (int i = 0; i < POOL; i++) {
            taken.add(pool.getConnection());
        }
        awaitBeats();
        for (Connection connection : taken) {
            connection.close();
        }
        go.countDown();
        new Books(database).awaitDrained();
        assertThat(told).hasValue(CHILDREN);
        assertThat(lost).isEmpty();
    }

    @Test
    void a_node_that_closes_beats_until_its_last_handler_has_ended_and_nobody_repeats_its_work() {
        CompletableFuture<Boolean> closed =
                CompletableFuture.supplyAsync(() -> busy.close(Engines.PATIENCE), Engines.ASIDE);
        idle.start();
        awaitBeats();
        assertThat(closed).isNotDone();
        assertThat(told).hasValue(CHILDREN);
        go.countDown();
        assertThat(closed.join()).isTrue();
        new Books(database).awaitDrained();
        assertThat(told).hasValue(CHILDREN);
        assertThat(lost).isEmpty();
    }

    private void awaitBeats() {
        long node = database.number("select min(id) from fanout.node");
        long before = beats(node);
        Awaitility.await().atMost(Engines.PATIENCE).until(() -> beats(node) >= before + BEATS);
    }

    private long beats(long node) {
        return database.number("select heartbeat from fanout.node where id = ?", node);
    }
}
