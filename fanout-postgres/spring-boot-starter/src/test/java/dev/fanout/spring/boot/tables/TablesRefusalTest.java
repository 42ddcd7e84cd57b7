// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.tables.Shop.Revenue;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.annotation.Transactional;

/** Tests the declarations and tables that are refused, and the rebuild in place. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class TablesRefusalTest {

    static class WithoutTransaction {
        @FanoutHandler(value = "other", tables = "other")
        public void on(Sold sale) {}
    }

    static class WithReset {
        @OnReset("revenue")
        public void reset() {}
    }

    static class WithAttempts {
        @Transactional
        @FanoutHandler(value = "other", tables = "other", maxAttempts = "3")
        public void on(Sold sale) {}
    }

    static class SecondWriter {
        @Transactional
        @FanoutHandler(value = "other", tables = "public.SALE")
        public void on(Sold sale) {}
    }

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
    void a_wrong_declaration_fails_the_start() {
        assertStartFails(List.of(WithoutTransaction.class), "", "add @Transactional");
        assertStartFails(List.of(Revenue.class, WithReset.class), "sale", "never calls its @OnReset");
        assertStartFails(List.of(WithAttempts.class), "", "do not support maxAttempts");
        assertStartFails(
                List.of(Revenue.class, SecondWriter.class), "sale", "'other' and 'revenue' both name the table");
        assertStartFails(List.of(Revenue.class), "sale revenue", "'sale revenue' is not a table's name");
        assertStartFails(List.of(Revenue.class), "sale,", "'' is not a table's name");
        assertStartFails(List.of(Revenue.class), "sale, \"sale\"", "names a table twice");
    }

    private void assertStartFails(List<Class<?>> beans, String tables, String words) {
        assertThatThrownBy(() -> shop.start(beans, "tables=" + tables)).hasStackTraceContaining(words);
    }

    @Test
    void the_catalog_refuses_a_rebuild_before_anything_changes(CapturedOutput log) {
        database.execute("""
                create table extra (id text primary key, sale text);
                create table outside (id text primary key);
                create function nothing() returns trigger language plpgsql as 'begin return null; end'
                """);
        shop.start("tables=sale, revenue, extra").sell(2);
        assertThat(log.getAll()).doesNotContain("would be refused");

        assertRefused(
                "create trigger t after insert on extra execute function nothing()",
                "has the trigger t",
                "drop trigger t on extra");
        assertRefused(
                "create rule r as on delete to extra do instead nothing", "has the rule r", "drop rule r on extra");
        assertRefused("create table heir () inherits (extra)", "inheritance", "drop table heir");
        assertRefused(
                "alter table extra add constraint k foreign key (id) references outside",
                "k from extra to outside",
                "alter table extra drop constraint k");
        assertRefused(
                "alter table outside add constraint k foreign key (id) references extra on delete cascade",
                "k from outside to extra",
                "alter table outside drop constraint k");
        assertRefused("create publication p for all tables", "p is FOR ALL TABLES", "drop publication p");
        assertRefused(
                "alter table extra replica identity nothing; create publication p for table extra",
                "does not have a replica identity",
                "drop publication p");
        assertRefused("drop table extra", "extra does not exist", "create view extra as select 1");
        assertRefused("comment on view extra is ''", "extra is not a plain table", "drop view extra");
        assertRefused("create table extra (id int) partition by hash (id)", "is partitioned", "drop table extra");

        assertThatThrownBy(() -> shop.startRebuild(Option.DRILL)).hasMessageContaining("a drill cannot compare");
        assertThatThrownBy(() -> shop.startRebuild(Option.IN_PLACE, Option.BESIDE))
                .hasMessageContaining("excludes");
    }

    private void assertRefused(String change, String words, String undo) {
        database.execute(change);
        try {
            assertThatThrownBy(shop::startRebuild)
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll(words, "Correct that");
        } finally {
            database.execute(undo);
        }
        assertThat(shop.copies()).isEmpty();
        assertThat(shop.total()).isEqualTo(2);
    }

    @Test
    void the_start_warns_and_a_rebuild_in_place_empties_the_tables_unless_another_refers_to_them(CapturedOutput log) {
        database.execute("create rule r as on delete to sale do instead nothing");
        shop.start().sell(3);
        assertThat(log.getAll())
                .contains(
                        "beside its live tables would be refused: sale has the rule r",
                        "`fanout rebuild revenue --in-place`");
        assertThatThrownBy(shop::startRebuild).hasMessageContaining("pass IN_PLACE");
        shop.model.price = 2;

        shop.rebuilds().request("revenue", Shop.TIMEOUT, Option.IN_PLACE);

        assertThat(shop.awaitState(State.DONE).form()).isEqualTo(Rebuild.Form.IN_PLACE);
        assertThat(shop.total()).isEqualTo(6);
        // A stored format: the option has its own column.
        assertThat(database.column("select options::text from fanout.rebuild_request"))
                .containsExactly("{}");

        database.execute("create table refund (sale text references sale)");
        assertThatThrownBy(() -> shop.startRebuild(Option.IN_PLACE))
                .hasMessageContainingAll("refund refers to sale", "@OnReset");
        assertThatThrownBy(shop::startRebuild).hasMessageNotContaining("IN_PLACE");
        assertThat(shop.total()).isEqualTo(6);
    }

    @Test
    void an_ordinary_role_is_told_what_it_lacks_and_then_rebuilds() {
        shop.start().sell(2);
        shop.close();
        String role = "shop_" + database.name();
        database.execute("""
                create role %1$s;
                grant usage on schema fanout, public to %1$s;
                grant all on all tables in schema fanout to %1$s;
                grant all on all sequences in schema fanout to %1$s;
                grant execute on all functions in schema fanout to %1$s;
                grant select, insert, update on sale, revenue to %1$s;
                alter table sale add no int generated always as identity;
                alter table sale enable row level security
                """.formatted(role));
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(database.jdbcUrl());
        config.setUsername(database.user());
        config.setPassword(database.password());
        config.setConnectionInitSql("set role " + role);
        try (Shop limited = new Shop(database, new HikariDataSource(config))) {
            limited.start();
            assertThatThrownBy(limited::startRebuild)
                    .hasMessageContainingAll(
                            "row security on sale", "lacks DELETE on sale", "lacks USAGE on the sequence");
            assertThatThrownBy(() -> limited.startRebuild(Option.IN_PLACE))
                    .hasMessageContaining("lacks TRUNCATE on sale");
            database.execute("alter table sale disable row level security");
            assertThatThrownBy(limited::startRebuild).hasMessageContaining("grant CREATE");

            database.execute("""
                    grant delete on sale, revenue to %1$s;
                    grant usage on sale_no_seq to %1$s;
                    grant create on database %2$s to %1$s
                    """.formatted(role, database.name()));
            limited.model.price = 2;
            limited.rebuild();

            assertThat(limited.total()).isEqualTo(4);
        } finally {
            database.execute("drop owned by " + role + "; drop role " + role);
        }
    }
}
