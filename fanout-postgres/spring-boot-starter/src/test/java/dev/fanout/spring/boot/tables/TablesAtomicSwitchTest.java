// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuild.State;
import dev.fanout.Status.Problem;
import dev.fanout.fixture.SwitchFaults;
import dev.fanout.fixture.SwitchFaults.Fault;
import dev.fanout.fixture.SwitchFaults.Step;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the switch to the copies of a handler's tables happens whole, or changes nothing. */
@FanoutTest
@Tag("long")
class TablesAtomicSwitchTest {

    private TestDatabase database;
    private Shop shop;

    @BeforeEach
    void open(TestDatabase given) {
        database = given;
        shop = new Shop(given);
    }

    @AfterEach
    void close() {
        shop.close();
    }

    @Test
    @Tag("core")
    void a_switch_that_fails_at_its_commit_changes_nothing_and_is_repeated_after_growing_pauses() {
        SwitchFaults faults = startWithTwoOldRows();
        faults.arm(Step.COMMIT, Fault.ERROR, Integer.MAX_VALUE);
        long started = System.nanoTime();
        shop.startRebuild();

        awaitBlocked(SwitchFaults.MESSAGE);
        assertLiveTablesAreCurrent();
        eventually().until(() -> faults.reached() >= 3);
        assertThat(System.nanoTime() - started).as("pauses of 1 and 2 seconds").isGreaterThan(3_000_000_000L);

        faults.clear();
        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(6);
        assertThat(shop.problems()).extracting(Problem::kind).doesNotContain("switch_blocked");
    }

    @ParameterizedTest
    @EnumSource(Step.class)
    void a_failure_at_any_step_leaves_the_live_tables_current_and_can_be_cancelled(Step step) {
        startWithTwoOldRows().arm(step, Fault.ERROR, Integer.MAX_VALUE);
        shop.startRebuild();

        awaitBlocked(SwitchFaults.MESSAGE);

        assertLiveTablesAreCurrent();
        assertCancelWorks();
    }

    @ParameterizedTest
    @EnumSource(names = {"INSERT", "COMMIT"})
    void a_lost_connection_does_the_same(Step step) {
        startWithTwoOldRows().arm(step, Fault.LOST_CONNECTION, Integer.MAX_VALUE);
        shop.startRebuild();

        awaitBlocked("terminating connection");

        assertLiveTablesAreCurrent();
        assertCancelWorks();
    }

    @ParameterizedTest
    @CsvSource({
        "lock table sale in share update exclusive mode, ShareUpdateExclusiveLock on sale",
        "select from sale for update, RowShareLock on sale",
        "select from revenue where false for update, RowShareLock on revenue"
    })
    void a_lock_on_a_table_names_its_backend(String statement, String lock) throws SQLException {
        startWithTwoOldRows();
        try (Connection other = running(statement)) {
            shop.startRebuild();

            awaitBlocked("backend " + pid(other), lock);

            assertLiveTablesAreCurrent();
            assertCancelWorks();
        }
    }

    @Test
    void a_repeated_switch_waits_over_a_second_for_a_transaction_that_has_locked_rows() throws SQLException {
        startWithTwoOldRows();
        try (Connection other = running("select from sale for update")) {
            shop.startRebuild();

            eventually().until(() -> database.number("""
                    select count(*) from pg_locks
                     where database = (select oid from pg_database where datname = current_database())
                       and relation = 'sale'::regclass and mode = 'ExclusiveLock' and waitstart < now() - interval '1.5 seconds'
                    """) == 1);
            other.commit();
        }

        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(4);
    }

    @Test
    void a_lock_on_the_stream_fails_the_switch_after_the_rows_were_replaced() throws SQLException {
        SwitchFaults faults = startWithTwoOldRows();
        faults.arm(Step.INSERT, Fault.WAIT, 1);
        shop.startRebuild();
        eventually().until(() -> faults.reached() == 1);
        try (Connection other = running("select from fanout.stream for no key update")) {
            faults.clear();
            awaitBlocked("lock timeout");
            assertThat(shop.total()).isEqualTo(2);
            other.rollback();
        }

        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(4);
    }

    @Test
    void the_handler_continues_during_a_long_vacuum_and_the_switch_follows_it() throws Exception {
        database.execute("insert into sale select 'gone-' || n, 0 from generate_series(1, 200000) n");
        database.execute("alter table sale set (autovacuum_enabled = false); delete from sale");
        startWithTwoOldRows();
        try (Connection vacuum = database.connect();
                Statement statement = vacuum.createStatement()) {
            long pid = pid(vacuum);
            statement.execute("set vacuum_cost_delay = 100; set vacuum_cost_limit = 1");
            CompletableFuture<Void> ended = CompletableFuture.runAsync(() -> {
                try {
                    statement.execute("vacuum sale");
                } catch (SQLException cancelled) {
                    assertThat(cancelled.getSQLState()).isEqualTo("57014");
                }
            });
            try {
                eventually()
                        .until(() -> database.number("select count(*) from pg_stat_progress_vacuum where pid = ?", pid)
                                == 1);
                shop.startRebuild();

                awaitBlocked("backend " + pid, "VACUUM");
                assertLiveTablesAreCurrent();
            } finally {
                statement.cancel();
            }
            ended.get();
        }

        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(6);
    }

    @Test
    void a_cancel_does_not_wait_while_the_rows_are_replaced() {
        SwitchFaults faults = startWithTwoOldRows();
        faults.arm(Step.INSERT, Fault.WAIT, 1);
        shop.startRebuild();
        eventually().until(() -> faults.reached() == 1);

        assertThat(shop.total()).isEqualTo(2);
        assertThat(shop.rebuilds().cancel("revenue")).isTrue();
        faults.clear();

        shop.awaitState(State.CANCELLED);
        assertLiveTablesAreCurrent();
    }

    @Test
    void an_event_that_the_handler_parks_during_the_switch_reaches_the_new_rows() {
        SwitchFaults faults = startWithTwoOldRows();
        faults.arm(Step.INSERT, Fault.WAIT, 1);
        shop.startRebuild();
        eventually().until(() -> faults.reached() == 1);
        shop.model.first = event -> {
            if (!event.replayed()) {
                throw new IllegalArgumentException("a planned failure");
            }
        };
        shop.publish(1);
        eventually().until(() -> !shop.fanout().children().parked("revenue").isEmpty());

        faults.clear();

        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(6);
        assertThat(database.number("select switch_attempts from fanout.rebuild"))
                .isZero();
    }

    @Test
    void the_switch_outlasts_a_transaction_timeout() {
        Assumptions.assumeTrue(database.number("select current_setting('server_version_num')::int") >= 170_000);
        SwitchFaults faults = startWithTwoOldRows();
        shop.close();
        database.execute("alter database " + database.name() + " set transaction_timeout = '2s'");
        shop = new Shop(database, database.pool(20));
        shop.model.price = 2;
        faults.arm(Step.INSERT, Fault.WAIT, Integer.MAX_VALUE);
        shop.start().startRebuild();

        eventually()
                .until(() -> database.number("select count(*) from pg_stat_activity where datname = current_database()"
                                + " and wait_event = 'PgSleep' and xact_start < now() - interval '3 seconds'")
                        == 1);
        faults.clear();

        shop.awaitState(State.DONE);
        assertThat(shop.model.jdbc.queryForObject("show transaction_timeout", String.class))
                .isEqualTo("2s");
        assertThat(shop.total()).isEqualTo(4);
    }

    @Test
    void activation_completes_the_switch_of_a_node_that_commits_before_it_replaces_the_rows() {
        startWithTwoOldRows();
        shop.startBlockedRebuild();
        // Hides the copies from the switch, which then leaves what a backup of release 0.13 can hold.
        database.execute("""
                create function restore_tables() returns trigger language plpgsql
                    as 'begin new.tables := array[''revenue'', ''sale'']; return new; end';
                create trigger restore before update on fanout.rebuild for each row when (new.state = 'DROPPING')
                    execute function restore_tables();
                update fanout.rebuild set tables = null, live_rows = null, copy_rows = null, previous_live_rows = null
                """);

        shop.awaitState(State.DONE);
        shop.sell(1);

        assertThat(database.number("select count(*) from sale")).isEqualTo(3);
        assertThat(shop.total()).isEqualTo(6);
    }

    /** The rows have the price 1, and all later ones, also in the copies, the price 2. */
    private SwitchFaults startWithTwoOldRows() {
        shop.start().sell(2);
        // The second sale can pass the first, if that is retried.
        eventually().until(() -> database.number("select count(*) from sale") == 2);
        shop.model.price = 2;
        return new SwitchFaults(database, "sale");
    }

    private void awaitBlocked(String... words) {
        eventually()
                .untilAsserted(() -> assertThat(shop.problems())
                        .filteredOn(problem -> problem.kind().equals("switch_blocked"))
                        .singleElement()
                        .satisfies(problem -> {
                            assertThat(problem.cause()).contains(words);
                            assertThat(problem.remedy())
                                    .contains("Nothing has changed")
                                    .doesNotContain("force");
                        }));
    }

    private void assertLiveTablesAreCurrent() {
        shop.sell(1);
        assertThat(database.column("select cents from sale order by id")).containsExactly("1", "1", "2");
        assertThat(shop.total()).isEqualTo(4);
    }

    private void assertCancelWorks() {
        shop.cancel();
        shop.sell(1);
        assertThat(shop.total()).isEqualTo(6);
        assertThat(shop.copies()).isEmpty();
        assertThat(shop.child().needsRebuild()).isFalse();
    }

    private Connection running(String sql) throws SQLException {
        Connection connection = database.connect();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }

    private static long pid(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                var row = statement.executeQuery("select pg_backend_pid()")) {
            row.next();
            return row.getLong(1);
        }
    }
}
