// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import static dev.fanout.postgres.tests.order.Appliers.ALL;
import static dev.fanout.postgres.tests.order.Appliers.OPEN;
import static dev.fanout.postgres.tests.order.Appliers.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Ears;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.order.Appliers.Door;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Property P3 by its negation: events come to their appliers by every path that could invert them, and every applier gets the
 * versions of an entity in order. {@code LostCommitTest} has the path of a publication that a crash takes back.
 */
@FanoutTest
class ApplierOrderTest {

    private final TestDatabase database;
    private final Ears ears = new Ears();
    private Appliers appliers;
    private HikariDataSource pool;

    ApplierOrderTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        appliers = new Appliers(database);
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    /** The first delivery of some asset to each child of an engine stands still. */
    private static final class Gatekeeper implements Door {

        private final String asset;
        private final Set<String> met = ConcurrentHashMap.newKeySet();
        private final AtomicInteger passed = new AtomicInteger();
        private final CountDownLatch released = new CountDownLatch(1);

        Gatekeeper(String asset) {
            this.asset = asset;
        }

        @Override
        public Outcome open(String child, Event event) throws InterruptedException {
            if (event.entity().id().equals(asset)) {
                met.add(child);
                released.await();
                passed.incrementAndGet();
            }
            return Outcome.applied();
        }

        void awaitAllMet() {
            await().atMost(Engines.PATIENCE).until(() -> met.size() == ALL.size());
        }
    }

    @Test
    void an_older_transaction_that_commits_late_inverts_nothing() throws Exception {
        try (Fanout<Connection> fanout = appliers.engine(pool, ears, OPEN);
                Connection unrelated = Engines.writer(database.dataSource());
                Connection old = Engines.writer(database.dataSource())) {
            Engines.append(fanout, old, "late");
            append(fanout, "x", 2);
            // an older transaction than that of v2, and a smaller outbox id open below it
            assertThat(Engines.append(fanout, old, "x")).isEqualTo(3);
            append(fanout, "y", 1);
            awaitTold("y", 1);
            old.commit();
            append(fanout, "x", 1);
            append(fanout, "late", 1);
            new Books(database).awaitDrained();
            unrelated.rollback();
        }
        appliers.assertInOrder("x", 4);
        appliers.assertInOrder("late", 2);
    }

    @Test
    @Tag("long")
    @Tag("core")
    void a_stale_owner_that_goes_on_with_its_slab_inverts_nothing() throws Exception {
        Gatekeeper stands = new Gatekeeper("x");
        try (TcpProxy network = TcpProxy.inFrontOf(database.jdbcUrl());
                HikariDataSource cutOff = pool(network)) {
            Fanout<Connection> stale = appliers.engine(cutOff, new Ears(), stands);
            append(stale, "x", 2);
            stands.awaitAllMet();
            network.blackHole();
            try (Fanout<Connection> next = appliers.engine(pool, ears, OPEN)) {
                append(next, "x", 3);
                awaitTold("x", 5);
                ears.awaitTaken("child/plain/0", "child/gated/0", "child/exact/0");
                stands.released.countDown();
                // two children with a store of their own, of which each goes on with what it had
                await().atMost(Engines.PATIENCE).until(() -> stands.passed.get() >= 2);
                network.resumeWithNewConnectionsOnly();
                append(next, "x", 1);
                new Books(database).awaitDrained();
                stale.close();
            }
        }
        appliers.assertInOrder("x", 6);
        assertThat(appliers.toldTo(PLAIN, "x"))
                .as("a store that compares nothing was told an older version after a newer: the path is real")
                .containsSubsequence(5L, 1L);
    }

    @Test
    @Tag("long")
    @Tag("core")
    void a_handler_that_takes_longer_than_a_lease_keeps_its_place() throws Exception {
        Gatekeeper stands = new Gatekeeper("x");
        try (Fanout<Connection> slow = appliers.engine(pool, new Ears(), stands)) {
            append(slow, "x", 2);
            stands.awaitAllMet();
            try (Fanout<Connection> other = appliers.engine(pool, ears, OPEN)) {
                awaitHeartbeatsOfMoreThanALease();
                append(other, "x", 2);
                assertThat(appliers.toldTo(PLAIN, "x")).isEmpty();
                stands.released.countDown();
                awaitTold("x", 4);
                new Books(database).awaitDrained();
            }
        }
        appliers.assertInOrder("x", 4);
        assertThat(appliers.toldTo(PLAIN, "x")).as("never repeated").hasSize(4);
    }

    /** The lease is six beats long. */
    private void awaitHeartbeatsOfMoreThanALease() {
        String beats = "select min(heartbeat) from fanout.node";
        await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.node") == 2);
        long begun = database.number(beats);
        await().atMost(Engines.PATIENCE).until(() -> database.number(beats) > begun + 8);
    }

    @Test
    @Tag("long")
    @Tag("core")
    void what_is_parked_and_asked_for_again_comes_before_what_was_appended_meanwhile() throws Exception {
        AtomicBoolean broken = new AtomicBoolean(true);
        Door door = (child, event) ->
                broken.get() && event.entity().id().equals("x") ? Outcome.park("a bad asset") : Outcome.applied();
        try (Fanout<Connection> fanout = appliers.engine(pool, ears, door)) {
            append(fanout, "x", 3);
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from fanout.parked_event") == 3L * ALL.size());
            broken.set(false);
            for (int i = 0; i < 10; i++) {
                append(fanout, "x", 1);
                ALL.forEach(child -> fanout.children().requeue(child));
            }
            await().atMost(Engines.PATIENCE).until(() -> {
                ALL.forEach(child -> fanout.children().requeue(child));
                return database.number("select count(*) from fanout.parked_event") == 0
                        && new Books(database).isDrained();
            });
        }
        appliers.assertInOrder("x", 13);
    }

    private static void append(Fanout<Connection> fanout, String asset, int times) {
        for (int i = 0; i < times; i++) {
            Engines.append(fanout, asset);
        }
    }

    private void awaitTold(String asset, long version) {
        await().atMost(Engines.PATIENCE)
                .until(() -> ALL.stream()
                        .allMatch(child -> appliers.toldTo(child, asset).contains(version)));
    }

    private HikariDataSource pool(TcpProxy network) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(network.jdbcUrl() + "&loginTimeout=2&socketTimeout=5");
        config.setUsername(database.user());
        config.setPassword(database.password());
        config.setMaximumPoolSize(8);
        config.setConnectionTimeout(5_000);
        return new HikariDataSource(config);
    }
}
