// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Transactional children hold a connection while they work, and everything else goes on. */
@FanoutTest
@Tag("long")
@Tag("core")
class CrowdedPoolTest {

    private static final int PARTITIONS = 16;
    private static final int EVENTS = 200;

    private final TestDatabase database;
    private final AtomicInteger plain = new AtomicInteger();
    private final AtomicInteger outages = new AtomicInteger();

    CrowdedPoolTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        database.execute(
                "create table copy (child text, asset text, version bigint," + " primary key (child, asset, version))");
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "2, true"})
    void a_small_pool_delivers_everything_to_transactional_children_of_many_partitions(int size, boolean autoCommit) {
        try (HikariDataSource pool = pool(size, autoCommit);
                Fanout<Connection> fanout = fanout(pool)
                        .child("one", child -> child.of(Engines.STREAM).transactional(this::copy))
                        .child("two", child -> child.of(Engines.STREAM).transactional(this::copyTwo))
                        .build()) {
            fanout.start();
            IntStream.range(0, EVENTS / 10).forEach(round -> append(fanout, round));
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> plain.get() >= EVENTS
                            && database.number("select count(*) from copy") == 2 * EVENTS
                            && fanout.status().isDrained());
            Accounts.assertConserved(database);
            assertThat(outages).hasValue(0);
        }
    }

    @Test
    void transactional_children_that_all_stand_still_leave_connections_to_everything_else() throws Exception {
        CountDownLatch gate = new CountDownLatch(1);
        AtomicInteger inside = new AtomicInteger();
        TransactionalProjection<Connection> waits = (event, tx) -> {
            inside.incrementAndGet();
            gate.await();
            return Outcome.applied();
        };
        try (HikariDataSource pool = pool(4, true);
                Fanout<Connection> fanout = fanout(pool)
                        .settings(Engines.BRISK.leaseLength(Duration.ofMinutes(4)))
                        .child("slow", child -> child.of(Engines.STREAM).transactional(waits))
                        .child("slower", child -> child.of(Engines.STREAM).transactional(waits))
                        .build()) {
            fanout.start();
            append(fanout, 0);
            append(fanout, 1);
            await().atMost(Engines.PATIENCE).until(() -> inside.get() == 2);
            assertThat(fanout.awaitApplied(
                            "plain",
                            fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("later"))),
                            Engines.PATIENCE))
                    .isEqualTo(Applied.APPLIED);
            assertThat(inside).hasValue(2);
            await().atMost(Engines.PATIENCE)
                    .until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 0);
            gate.countDown();
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
        } finally {
            gate.countDown();
        }
    }

    private FanoutBuilder<Connection> fanout(HikariDataSource pool) {
        return Engines.on(pool, PARTITIONS)
                .child(
                        "plain",
                        child -> child.of(Engines.STREAM).projection(event -> {
                            plain.incrementAndGet();
                            return Outcome.applied();
                        }))
                .listener(new FanoutListener() {
                    @Override
                    public void storeUnavailable(Throwable cause) {
                        outages.incrementAndGet();
                    }
                });
    }

    private static void append(Fanout<Connection> fanout, int round) {
        IntStream.range(0, 10).forEach(i -> Engines.append(fanout, "a" + (10 * round + i) % 40));
    }

    private Outcome copy(Event event, Connection tx) throws SQLException {
        return copy("one", event, tx);
    }

    private Outcome copyTwo(Event event, Connection tx) throws SQLException {
        return copy("two", event, tx);
    }

    private static Outcome copy(String child, Event event, Connection tx) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement("insert into copy values (?, ?, ?)")) {
            insert.setString(1, child);
            insert.setString(2, event.entity().id());
            insert.setLong(3, event.version());
            insert.executeUpdate();
        }
        return Outcome.applied();
    }

    private HikariDataSource pool(int size, boolean autoCommit) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.jdbcUrl());
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMaximumPoolSize(size);
        pool.setAutoCommit(autoCommit);
        // a deadlock shows as an outage; a machine that is busy with other things does not
        pool.setConnectionTimeout(20_000);
        return pool;
    }
}
