// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A dead listener's backend keeps the relay awake. It is ended; one of a node that lives is not. */
@FanoutTest
@Tag("long")
class WakeHolderTest {

    /** Longer than the listener lets a session stand in its way, and then than a lease. */
    private static final Duration LONG = Duration.ofSeconds(9);

    private final TestDatabase database;
    private final Diary diary = new Diary();
    private Connection holder;
    private HikariDataSource pool;
    private Fanout<Connection> engine;

    WakeHolderTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() throws SQLException {
        database.reset();
        pool = database.pool(4);
        engine = Engines.on(pool)
                .child(
                        Engines.CHILD,
                        c -> c.of(Engines.STREAM).projection(diary).fromBeginning())
                .build();
        // so that the tables are there, and nobody holds the lock yet
        Engines.append(engine, "x");
        holder = database.connect();
        ChannelNames names = new ChannelNames(database.name(), new SchemaName("fanout"));
        try (PreparedStatement lock = holder.prepareStatement("select pg_advisory_lock(?)")) {
            lock.setLong(1, names.wakeLockKey(0));
            lock.execute();
        }
    }

    @AfterEach
    void stop() throws SQLException {
        engine.close();
        pool.close();
        holder.close();
    }

    @Test
    void the_session_of_a_node_whose_counter_stands_still_is_ended() {
        listens(Engines.BRISK.leaseLength());
        engine.start();
        Awaitility.await().atMost(Engines.PATIENCE).until(() -> isOver(holder));
        Engines.append(engine, "x");
        diary.awaitLine("x", 2);
    }

    @Test
    void a_session_of_nobody_is_ended() {
        engine.start();
        Awaitility.await().atMost(Engines.PATIENCE).until(() -> isOver(holder));
    }

    @Test
    void the_session_of_a_node_that_lives_is_left_alone_and_the_relay_stays_awake() {
        listens(Engines.BRISK.leaseLength());
        engine.start();
        Awaitility.await().atMost(Engines.PATIENCE).during(LONG).until(() -> beats() == 1 && !isOver(holder));
        Engines.append(engine, "x");
        diary.awaitLine("x", 2);
        assertThat(isOver(holder)).isFalse();
    }

    @Test
    void so_is_the_session_of_a_node_whose_own_lease_is_not_over() {
        listens(Duration.ofHours(1));
        engine.start();
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .during(LONG.plus(Engines.BRISK.leaseLength().multipliedBy(2)))
                .until(() -> !isOver(holder));
    }

    @Test
    void a_node_says_which_backend_listens_for_it() {
        engine.start();
        Awaitility.await().atMost(Engines.PATIENCE).until(() -> database.number("""
                        select count(*)
                          from fanout.node n
                          join pg_stat_activity a on a.pid = n.listener_pid and a.backend_start = n.listener_start""") == 1);
    }

    /** Another node, whose listener the holder is. */
    private void listens(Duration lease) {
        database.execute("""
                insert into fanout.node (name, lease_length, children, schema_version, listener_pid, listener_start)
                select 'other', interval '%s', '{}', 79, a.pid, a.backend_start from pg_stat_activity a
                  join pg_locks l on l.pid = a.pid and l.locktype = 'advisory' and l.mode = 'ExclusiveLock'""".formatted(lease));
    }

    private int beats() {
        return database.execute("update fanout.node set heartbeat = heartbeat + 1 where name = 'other'");
    }

    private static boolean isOver(Connection connection) {
        try {
            return !connection.isValid(5);
        } catch (SQLException e) {
            return true;
        }
    }
}
