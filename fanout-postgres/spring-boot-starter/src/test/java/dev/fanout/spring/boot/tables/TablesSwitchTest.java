// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.fixture.SwitchFaults;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests what keeps the copies of a handler's tables from replacing the live rows. */
@FanoutTest
@Tag("long")
class TablesSwitchTest {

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
    void a_copy_with_fewer_rows_blocks_the_switch_until_it_is_forced() {
        shop.start().sell(5);
        database.execute("insert into sale select 'manual-' || n, 0 from generate_series(1, 6) n");
        shop.model.price = 2;

        shop.startRebuild();

        shop.awaitCause("sale has 11 live rows and 5 in its copy");
        assertThat(shop.problems()).extracting(Problem::kind).contains("switch_blocked");
        assertThat(shop.total()).isEqualTo(5);
        assertThat(shop.forceSwitch().tables())
                .containsExactly(new Rebuild.Table("revenue", 1, 1), new Rebuild.Table("sale", 11, 5));
        assertThat(shop.total()).isEqualTo(10);
    }

    @Test
    void a_rebuild_that_accepts_fewer_rows_discards_manual_changes() {
        shop.start().sell(5);
        database.execute("insert into sale select 'manual-' || n, 0 from generate_series(1, 5) n");

        assertThat(shop.rebuild(Option.ACCEPT_FEWER_ROWS).tables()).contains(new Rebuild.Table("sale", 10, 5));

        assertThat(database.number("select count(*) from sale")).isEqualTo(5);
    }

    @Test
    void writes_through_another_connection_block_the_switch() {
        database.execute("create table visit (id text)");
        shop.model.first = event ->
                database.execute("insert into visit values (?)", event.entity().id());
        shop.start("tables=sale, revenue, visit").sell(2);

        shop.startRebuild();

        shop.awaitCause("visit has 4 live rows and 0 in its copy");
        shop.cancel();
        assertThat(shop.copies()).isEmpty();
    }

    @Test
    void a_call_that_leaves_the_copies_is_rolled_back() {
        database.execute("""
                create view sales as select * from sale;
                create table audit (id text);
                create function touch() returns void language sql set search_path = public as 'update revenue set cents = 0'
                """);
        shop.start().sell(1);
        TransactionTemplate another = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
        another.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

        assertEscape(() -> shop.model.jdbc.execute("delete from public.sale"), "wrote to the live table public.sale");
        assertEscape(() -> shop.model.jdbc.execute("select from sales"), "read the live table public.sale");
        assertEscape(() -> shop.model.jdbc.execute("select touch()"), "wrote to the live table public.revenue");
        assertEscape(() -> shop.model.jdbc.execute("insert into audit values ('x')"), "wrote to public.audit");
        assertEscape(
                () -> another.executeWithoutResult(status -> shop.model.jdbc.execute("delete from sale")),
                "left its transaction");

        assertThat(database.number("select count(*) from audit")).isZero();
    }

    private void assertEscape(Runnable escape, String cause) {
        shop.model.onReplay(escape);
        shop.startRebuild();
        shop.awaitCause(cause);
        shop.cancel();
        assertThat(database.number("select count(*) from sale")).isOne();
        assertThat(shop.total()).isOne();
    }

    @Test
    void a_schema_per_tenant_is_refused_in_both_forms() {
        database.execute("""
                drop schema if exists acme cascade;
                create schema acme;
                create table acme.sale (like sale);
                create table acme.revenue (name text constraint one_total primary key, cents bigint)
                """);
        try {
            shop.model.first = event -> shop.model.jdbc.execute("set local search_path = acme");
            shop.start().publish(1);
            eventually().until(() -> database.number("select count(*) from acme.sale") == 1);

            assertThatThrownBy(() -> shop.startRebuild(Option.IN_PLACE))
                    .hasMessageContainingAll("may also write to acme.sale", "@OnReset");
            shop.startRebuild();
            shop.awaitCause("wrote to acme.sale");

            assertThat(database.number("select cents from acme.revenue")).isOne();
        } finally {
            shop.close();
            database.execute("drop schema acme cascade");
        }
    }

    @Test
    void a_migration_or_lost_copies_block_even_a_forced_switch() {
        shop.start().sell(2);
        shop.model.price = 2;
        shop.startBlockedRebuild();
        database.execute("alter table sale add note text");
        shop.rebuilds().forceSwitch("revenue");
        shop.awaitCause("was created before a column or constraint of [revenue, sale] changed");

        database.execute("drop schema " + shop.copies().get(0) + " cascade");
        shop.awaitCause("has lost its schema");
        shop.cancel();
        assertThat(shop.total()).isEqualTo(2);

        shop.startRebuild();
        database.execute("create index on sale (cents)");
        shop.forceSwitch();
        assertThat(shop.total()).isEqualTo(4);
    }

    @Test
    void a_release_with_other_tables_does_not_continue_the_copies() {
        database.execute("create table visit (id text)");
        shop.start().sell(2);
        shop.startBlockedRebuild();
        shop.stopOldest();

        shop.start("tables=sale, revenue, visit");

        awaitProblem("has copies of [revenue, sale], but this process declares [revenue, sale, visit]");
    }

    private void awaitProblem(String words) {
        eventually()
                .untilAsserted(() -> assertThat(shop.problems())
                        .anyMatch(problem -> problem.cause().contains(words)));
    }

    @Test
    void readers_keep_the_old_rows_through_a_killed_switch_and_a_dump_delays_only_the_drop() throws SQLException {
        shop.start().sell(2);
        shop.model.price = 2;
        SwitchFaults faults = new SwitchFaults(database, "sale");
        faults.arm(SwitchFaults.Step.INSERT, SwitchFaults.Fault.WAIT, 1);
        shop.startBlockedRebuild();
        try (Connection dump = locking(shop.copies().get(0) + ".revenue in access share mode")) {
            shop.rebuilds().forceSwitch("revenue");
            eventually().until(() -> faults.reached() == 1);
            assertThat(shop.total()).isEqualTo(2);
            assertThat(database.number("select count(*) from sale")).isEqualTo(1002);
            assertThat(database.number("select count(pg_terminate_backend(pid)) from pg_stat_activity"
                            + " where datname = current_database() and query like 'with change_0 as (insert%'"
                            + " and state = 'active'"))
                    .isOne();
            shop.awaitState(State.DROPPING);

            shop.sell(1);

            assertThat(shop.total()).isEqualTo(6);
            assertThat(shop.report().state()).isEqualTo(State.DROPPING);
            dump.rollback();
        }
        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(6);
    }

    @Test
    void a_migration_for_which_the_switch_waits_stops_neither_the_handler_nor_a_cancel() throws SQLException {
        shop.start().sell(2);
        shop.model.price = 2;
        shop.startBlockedRebuild();
        try (Connection migration = locking("revenue in share update exclusive mode");
                Statement statement = migration.createStatement()) {
            shop.rebuilds().forceSwitch("revenue");
            eventually()
                    .until(() -> database.number(
                                    "select count(*) from pg_locks where not granted and relation = 'revenue'::regclass")
                            > 0);
            statement.execute("alter table revenue add note text");
            migration.commit();
        }
        awaitProblem("was created before a column or constraint of [revenue, sale] changed");

        shop.sell(1);
        shop.cancel();

        assertThat(shop.total()).isEqualTo(4);
        assertThat(shop.child().needsRebuild()).isFalse();
    }

    private Connection locking(String tableAndMode) throws SQLException {
        Connection connection = database.connect();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute("lock table " + tableAndMode);
        }
        return connection;
    }
}
