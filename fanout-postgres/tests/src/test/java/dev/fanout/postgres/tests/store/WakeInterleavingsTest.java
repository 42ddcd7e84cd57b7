// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox.Publication;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Append, fall asleep and commit, step by step, in the orders that matter: who notifies, and what the horizon waits for. */
@FanoutTest
@Tag("long")
class WakeInterleavingsTest {

    private final TestDatabase database;
    private final Parts parts;
    private final Heard heard = new Heard();
    private Lease lease;
    private final Queue<Runnable> beforeStatements = new ConcurrentLinkedQueue<>();
    private final Queue<String> prepared = new ConcurrentLinkedQueue<>();

    WakeInterleavingsTest(TestDatabase database) {
        this.database = database;
        this.parts = Parts.open(database.pool(2), watched(DataSource.class, database.dataSource()));
    }

    @BeforeEach
    void listen() {
        database.execute("truncate fanout.outbox, fanout.log, fanout.event, fanout.entity, fanout.frontier cascade");
        lease = parts.lease(Parts.LANE);
        parts.wakes.listen(heard);
        heard.awaitConnected(1);
    }

    @AfterEach
    void close() {
        parts.close();
    }

    @Test
    void an_append_to_a_lane_that_nobody_holds_notifies_at_its_commit() throws Exception {
        try (Connection tx = begin()) {
            parts.append(tx, "a0");
            assertThat(heard.appended()).isZero();
            tx.commit();
        }
        heard.awaitAppended(1);
    }

    @Test
    void a_thousand_appends_of_one_transaction_wake_once() throws Exception {
        try (Connection tx = begin()) {
            for (int i = 0; i < 1_000; i++) {
                parts.append(tx, "a" + i % 10);
            }
            tx.commit();
        }
        heard.awaitAppended(1);
        parts.append(database.dataSource(), "last0");
        heard.awaitAppended(2);
        assertThat(heard.appended()).isEqualTo(2);
    }

    @Test
    void what_was_committed_in_silence_before_the_release_is_in_the_first_look_after_it() throws Exception {
        hold();
        parts.append(database.dataSource(), "a0");

        long horizon = letGo();

        Publication last = look();
        assertThat(last.running()).isGreaterThanOrEqualTo(horizon);
        assertThat(last.placed()).hasSize(1);
        assertThat(heard.appended()).isZero();
    }

    @Test
    void an_append_to_a_held_lane_is_silent_and_below_the_horizon() throws Exception {
        hold();
        try (Connection tx = begin()) {
            parts.append(tx, "a0");
            long writer = xid(tx);

            long horizon = letGo();

            assertThat(horizon).isGreaterThan(writer);
            assertThat(look().running()).as("the writer runs").isLessThan(horizon);
            tx.commit();
        }
        Publication last = look();
        assertThat(last.placed()).hasSize(1);
        assertThat(heard.appended()).isZero();
    }

    @Test
    void two_silent_writers_are_both_below_the_horizon_though_a_snapshot_shows_neither() throws Exception {
        hold();
        try (Connection first = begin();
                Connection second = begin()) {
            parts.append(first, "a0");
            parts.append(second, "b1");
            long higher = xid(second);

            long horizon = letGo();

            assertThat(horizon).isGreaterThan(higher);
            first.commit();
            assertThat(look().running()).as("the second runs").isLessThan(horizon);
            second.commit();
            assertThat(look().running()).isGreaterThanOrEqualTo(horizon);
        }
    }

    @Test
    void the_horizon_is_reached_once_all_silent_writers_have_ended_and_nothing_follows() throws Exception {
        hold();
        try (Connection tx = begin()) {
            parts.append(tx, "a0");
            long horizon = letGo();
            tx.rollback();
            assertThat(look().running()).isGreaterThanOrEqualTo(horizon);
        }
    }

    @Test
    void an_append_after_the_release_notifies_even_from_a_transaction_that_began_before() throws Exception {
        hold();
        try (Connection tx = begin()) {
            parts.append(tx, "a0");
            letGo();
            parts.append(tx, "b1");
            tx.commit();
        }
        heard.awaitAppended(1);
    }

    /** Between its two statements: the lock is free by then, or the horizon that comes of it too low. */
    @Test
    void an_append_in_the_middle_of_the_release_notifies_or_is_below_the_horizon() throws Exception {
        hold();
        try (Connection tx = begin()) {
            beforeStatements.add(() -> {});
            beforeStatements.add(() -> parts.append(tx, "a0"));

            long horizon = letGo();

            assertThat(beforeStatements).isEmpty();
            boolean isBelow = horizon > xid(tx);
            tx.commit();
            if (!isBelow) {
                heard.awaitAppended(1);
            }
        }
    }

    @Test
    void a_savepoint_rolled_back_leaves_neither_row_nor_lock_behind() throws Exception {
        try (Connection tx = begin()) {
            var before = tx.setSavepoint();
            parts.append(tx, "a0");
            tx.rollback(before);
            hold();
            tx.commit();
        }
        assertThat(look().placed()).isEmpty();
        assertThat(letGo()).isPositive();
    }

    /** Guards against this failure: the try-lock stayed with a session when a later part of the statement failed. */
    @Test
    void an_append_that_fails_after_it_tried_for_the_lock_leaves_none_with_its_session() throws Exception {
        try (Connection tx = begin()) {
            execute(tx, """
                    create function pg_temp.fail() returns trigger language plpgsql as $$
                        begin raise division_by_zero; end $$;
                    create trigger fails after insert on fanout.event execute function pg_temp.fail()""");
            assertThatThrownBy(() -> parts.append(tx, "a0")).isInstanceOf(SqlFailedException.class);
            assertThat(locks()).isZero();
            tx.rollback();
            hold();
        }
        assertThat(letGo()).isPositive();
    }

    /** Guards against this failure: a queued exclusive request made all shared tries fail, and nobody notified a relay that had not got it. */
    @Test
    void while_a_relay_wants_a_lane_that_is_taken_appends_go_on_to_notify() throws Exception {
        try (Connection slow = database.connect()) {
            execute(
                    slow,
                    "select pg_advisory_lock_shared("
                            + parts.storeContext.channelNames().wakeLockKey(0) + ")");
            assertThat(parts.wakes.hold(0)).isFalse();
            await().atMost(Duration.ofSeconds(15))
                    .until(() -> database.number("select count(*) from pg_stat_activity"
                                    + " where query like '%pg_try_advisory_lock(%' and pid <> pg_backend_pid()")
                            == 1);

            parts.append(database.dataSource(), "a0");

            heard.awaitAppended(1);
            assertThat(parts.wakes.hold(0)).isFalse();
        }
        hold();
    }

    @Test
    void letting_go_of_what_is_not_held_proves_nothing() {
        assertThat(parts.wakes.letGo(0)).isEmpty();
        assertThat(parts.wakes.hold(0)).isFalse();
        assertThat(parts.wakes.letGo(7)).isEmpty();
    }

    @Test
    void a_lane_can_be_held_and_let_go_of_again_and_again() {
        long last = 0;
        for (int i = 0; i < 20; i++) {
            hold();
            long horizon = letGo();
            assertThat(horizon).isGreaterThanOrEqualTo(last);
            last = horizon;
        }
        assertThat(locks()).isZero();
    }

    @Test
    void letting_go_takes_two_statements_and_no_wait() {
        hold();
        prepared.clear();

        // The store returns no horizon if the listener blocks for a second.
        letGo();

        assertThat(prepared)
                .filteredOn(sql -> !sql.contains("count-listening"))
                .satisfiesExactly(
                        first -> assertThat(first).contains("release-wake-lock"),
                        second -> assertThat(second).contains("read-next-transaction-id"));
    }

    @Test
    void stopping_lets_go_of_every_lane() {
        hold();
        parts.wakes.stop();
        await().atMost(Duration.ofSeconds(5)).until(() -> locks() == 0);
        assertThat(parts.wakes.letGo(0)).isEmpty();
    }

    @Test
    void a_dead_nodes_lock_is_ended_and_taken_over() throws Exception {
        long key = parts.storeContext.channelNames().wakeLockKey(0);
        try (Connection dead = database.connect();
                var statement = dead.prepareStatement("select pg_advisory_lock(?)")) {
            statement.setLong(1, key);
            statement.execute();

            assertThat(parts.wakes.hold(0)).isFalse();

            await().atMost(Duration.ofSeconds(15)).until(() -> parts.wakes.hold(0));
            assertThat(parts.wakes.letGo(0)).isPresent();
        }
    }

    @Test
    void an_append_shares_the_lock_only_for_an_instant() throws Exception {
        try (Connection tx = begin()) {
            parts.append(tx, "a0");
            hold();
            tx.commit();
        }
        assertThat(letGo()).isPositive();
    }

    private void hold() {
        await().atMost(Duration.ofSeconds(5)).until(() -> parts.wakes.hold(0));
    }

    /** The same, but for what is done before the listener's session prepares its next statements. */
    private <T> T watched(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        prepared.add((String) arguments[0]);
                        Optional.ofNullable(beforeStatements.poll()).ifPresent(Runnable::run);
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return method.getName().equals("getConnection") && result instanceof Connection connection
                                ? watched(Connection.class, connection)
                                : result;
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                }));
    }

    private long letGo() {
        OptionalLong horizon = parts.wakes.letGo(0);
        assertThat(horizon).isPresent();
        return horizon.getAsLong();
    }

    private Publication look() {
        return parts.publish(lease, Frontier.START);
    }

    private long locks() {
        return database.number("select count(*) from pg_locks where locktype = 'advisory' and database ="
                + " (select oid from pg_database where datname = current_database())");
    }

    private Connection begin() throws SQLException {
        Connection tx = database.connect();
        tx.setAutoCommit(false);
        return tx;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (var statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long xid(Connection tx) throws SQLException {
        try (var statement = tx.createStatement();
                var rows = statement.executeQuery("select pg_current_xact_id()::text::bigint")) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
