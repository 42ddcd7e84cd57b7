// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests who owns, reads and drops the copies of a handler's tables. In the SQL, {@code @x} stands for a role. */
@FanoutTest
@Tag("long")
class TablesRolesTest {

    private static final List<String> ROLES = List.of("owner", "app", "one", "two", "backup", "clerk", "outsider");
    private static final long DENIED = -1;

    record Publisher(ApplicationEventPublisher events) {}

    private final List<Shop> shops = new ArrayList<>();
    private TestDatabase database;

    @BeforeEach
    void open(TestDatabase given) {
        database = given;
        try (Shop installer = new Shop(given)) {
            installer.start();
        }
        ROLES.forEach(role -> execute("create role @" + role));
        execute("""
                grant @app to @one, @two;
                grant create on database %s to @app;
                grant usage on schema fanout, public to @app;
                grant all on all tables in schema fanout to @app;
                grant all on all sequences in schema fanout to @app;
                grant execute on all functions in schema fanout to @app;
                alter table sale owner to @owner;
                alter table revenue owner to @owner
                """.formatted(database.name()));
    }

    @AfterEach
    void close() {
        shops.forEach(Shop::close);
        database.reset();
        ROLES.forEach(role -> execute("drop role @" + role));
    }

    private String named(String text) {
        return text.replaceAll("@(\\w+)", "\"$1 of " + database.name() + "\"");
    }

    private void execute(String sql) {
        database.execute(named(sql));
    }

    private Shop start(String role, String... properties) {
        HikariConfig config = new HikariConfig();
        config.setDataSource(database.dataSource());
        config.setMinimumIdle(0);
        config.setConnectionInitSql(named("set role " + role));
        Shop shop = new Shop(database, new HikariDataSource(config));
        shops.add(shop);
        return shop.start(List.of(Shop.Revenue.class, Publisher.class), properties);
    }

    /** Leaves a blocked rebuild with copies that the login {@code one} has created. */
    private String startRebuildAndStop() {
        Shop first = start("@one");
        first.sell(2);
        first.model.price = 2;
        first.startBlockedRebuild();
        String copies = awaitCopies(first, 2);
        first.close();
        return copies;
    }

    private String awaitCopies(Shop shop, int sales) {
        String copies = shop.copies().getFirst();
        eventually().until(() -> database.number("select count(*) from " + copies + ".sale") == sales);
        return copies;
    }

    /** Publishes a sale with an id that no other shop has used, and waits until it is applied. */
    private void sell(Shop shop, String id) {
        new TransactionTemplate(shop.bean(PlatformTransactionManager.class))
                .executeWithoutResult(_ -> shop.bean(Publisher.class).events().publishEvent(new Shop.Sold(id)));
        eventually().until(() -> database.number("select count(*) from sale where id = ?", id) == 1);
    }

    /** Returns how many rows of a query a role sees. */
    private long rows(String role, String query) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(named("set role " + role));
            try (ResultSet row = statement.executeQuery("select count(*) from (" + query + ") q")) {
                row.next();
                return row.getLong(1);
            } catch (SQLException failure) {
                assertThat(failure.getSQLState()).isEqualTo("42501");
                return DENIED;
            }
        }
    }

    @Test
    void another_member_of_the_owner_fills_switches_and_drops_the_copies() {
        execute("grant @owner to @app");
        String copies = startRebuildAndStop();

        Shop second = start("@two");
        second.model.price = 2;
        sell(second, "third");
        eventually().until(() -> database.number("select count(*) from " + copies + ".sale") == 3);
        second.forceSwitch();

        assertThat(second.total()).isEqualTo(6);
        assertThat(second.copies()).isEmpty();
    }

    @Test
    void tables_of_different_owners_that_refer_to_each_other_are_rebuilt() throws SQLException {
        execute("""
                grant @owner, @clerk to @app;
                alter table sale owner to @clerk;
                alter table revenue add first_sale text default '1' references sale
                """);
        String copies = startRebuildAndStop();

        assertThat(rows("@clerk", "table " + copies + ".sale")).isEqualTo(2);
        assertThat(rows("@clerk", "table " + copies + ".revenue")).isEqualTo(DENIED);
        assertThat(rows("@owner", "table " + copies + ".sale")).isEqualTo(DENIED);

        Shop second = start("@two");
        second.forceSwitch();
        assertThat(second.total()).isEqualTo(4);
    }

    @Test
    void the_status_names_the_login_that_must_drop_the_copies_if_the_logins_do_not_own_the_tables() {
        execute("grant select, insert, update, delete on sale, revenue to @app");
        String copies = startRebuildAndStop();

        Shop second = start("@two");
        second.model.price = 2;
        sell(second, "third");
        eventually().until(() -> database.number("select count(*) from " + copies + ".sale") == 3);
        assertThat(second.rebuilds().cancel("revenue")).isTrue();

        second.awaitCause(named("Run `drop schema " + copies + " cascade` as the role @one"));
        sell(second, "fourth");
        execute("set role @one; drop schema " + copies + " cascade");
        second.awaitState(State.CANCELLED);
    }

    @Test
    void the_status_does_not_blame_the_handler_for_copies_that_its_login_cannot_use() {
        execute("grant select, insert, update, delete on sale, revenue to @app");
        String copies = startRebuildAndStop();
        execute("revoke all on schema " + copies + " from public, @app");

        Shop second = start("@two");

        second.awaitCause(named("belongs to the role @one, and the role @two cannot use it"));
    }

    @Test
    void foreign_copies_of_an_ended_rebuild_do_not_fail_the_next_one() {
        execute("grant @owner to @app");
        Shop shop = start("@one");
        shop.sell(1);
        shop.startBlockedRebuild();
        String leftover = shop.copies().getFirst() + "0";
        execute("create schema " + leftover + " authorization @outsider");

        shop.cancel();

        assertThat(shop.copies()).containsExactly(leftover);
    }

    @Test
    void no_role_reads_more_in_a_copy_than_in_its_table() throws SQLException {
        execute("""
                grant @owner to @app;
                revoke usage on schema public from public;
                grant usage on schema public to @owner, @backup, @clerk;
                grant select on sale, revenue to @backup, @outsider;
                grant select (id) on sale to @clerk;
                grant select on revenue to @clerk;
                alter table revenue enable row level security;
                create policy hide on revenue using (false);
                alter role @backup bypassrls;
                alter default privileges for role @one grant select on tables to @clerk, public;
                alter default privileges for role @one grant all on schemas to @outsider
                """);
        Shop shop = start("@one");
        shop.sell(2);
        shop.startBlockedRebuild();
        String copies = awaitCopies(shop, 2);

        assertThat(rows("@backup", "table " + copies + ".sale")).isEqualTo(2);
        assertThat(rows("@backup", "table " + copies + ".revenue")).isOne();
        assertThat(rows("@clerk", "select id from " + copies + ".sale")).isEqualTo(2);
        assertThat(rows("@clerk", "select cents from " + copies + ".sale")).isEqualTo(DENIED);
        assertThat(rows("@clerk", "table " + copies + ".revenue")).isZero();
        assertThat(rows("@outsider", "table " + copies + ".sale")).isEqualTo(DENIED);

        execute("revoke select on sale from @backup; grant select (id) on sale to @backup");
        eventually().until(() -> rows("@backup", "table " + copies + ".sale") == DENIED);
        assertThat(rows("@backup", "select id from " + copies + ".sale")).isEqualTo(2);
    }

    @Test
    void a_copy_restricts_its_owner_and_the_users_of_another_schema_as_its_table_does() throws SQLException {
        execute("""
                grant select, insert, update, delete on sale, revenue to @app;
                create schema private;
                create table private.secret (id text);
                grant usage on schema private to @app;
                grant all on private.secret to @app, @outsider;
                alter role @one bypassrls;
                grant @one to @clerk;
                alter table sale enable row level security;
                alter table sale force row level security;
                alter table revenue enable row level security;
                alter database %s set search_path = public, private
                """.formatted(database.name()));
        Shop shop = start("@one", "tables=sale, revenue, secret");
        shop.sell(2);
        shop.startBlockedRebuild();
        String copies = awaitCopies(shop, 2);

        assertThat(rows("@owner", "table " + copies + ".sale")).isZero();
        assertThat(rows("@clerk", "table " + copies + ".revenue")).isZero();
        assertThat(rows("@outsider", "table " + copies + ".secret")).isEqualTo(DENIED);
    }

    @Test
    void a_backup_login_dumps_the_database_during_a_rebuild() throws Exception {
        long version = database.number("select current_setting('server_version_num')::int / 10000");
        String programs = System.getenv().getOrDefault("FANOUT_TEST_POSTGRES_BIN", "");
        Path program = Path.of(programs.isEmpty() ? "/usr/lib/postgresql/" + version + "/bin" : programs, "pg_dump");
        assumeTrue(Files.isExecutable(program), "the server's version of pg_dump is not installed");
        execute("""
                grant @owner to @app;
                grant usage on schema public, fanout to @backup;
                grant select on all tables in schema public, fanout to @backup;
                grant select on all sequences in schema public, fanout to @backup
                """);
        String copies = startRebuildAndStop();

        ProcessBuilder command = new ProcessBuilder(
                        program.toString(),
                        "--role=" + named("@backup").replace("\"", ""),
                        "--username=" + database.user(),
                        database.jdbcUrl().replaceAll("^jdbc:|\\?.*", ""))
                .redirectErrorStream(true);
        command.environment().put("PGPASSWORD", database.password());
        Process dump = command.start();
        String script = new String(dump.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(script).contains("COPY " + copies + ".sale");
        assertThat(dump.waitFor()).isZero();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void under_row_security_every_refusal_leads_to_a_rebuild_in_place(CapturedOutput log) {
        execute("revoke create on database " + database.name() + " from @app");
        execute("""
                grant select, insert, update, delete on sale, revenue to @app;
                alter table sale enable row level security;
                alter table revenue enable row level security;
                create policy tenant on sale using (current_setting('shop.tenant', true) = 'acme');
                create policy tenant on revenue using (current_setting('shop.tenant', true) = 'acme')
                """);
        Shop shop = start("@one");
        shop.model.first = _ -> shop.model.jdbc.execute("set local shop.tenant = 'acme'");
        shop.sell(3);
        String grant = named("`grant truncate on sale to @one`");

        assertThat(log.getAll())
                .contains("`fanout rebuild revenue --in-place`", grant)
                .doesNotContain("grant CREATE");
        assertThatThrownBy(shop::startRebuild)
                .hasMessageContainingAll("row security on sale", "Keep the policies", "pass IN_PLACE to empty", grant)
                .hasMessageNotContainingAny("@OnReset", "grant CREATE");
        assertThatThrownBy(() -> shop.startRebuild(Option.IN_PLACE))
                .hasMessageContainingAll(grant, "No table has changed", "start the rebuild in place again")
                .hasMessageNotContaining("@OnReset");

        execute("grant truncate on sale, revenue to @one");
        assertThatThrownBy(shop::startRebuild)
                .hasMessageContaining("pass IN_PLACE")
                .hasMessageNotContainingAny("@OnReset", "Correct that", "grant truncate");
        shop.rebuild(Option.IN_PLACE);
        assertThat(shop.total()).isEqualTo(3);
    }

    @Test
    void a_handler_that_takes_a_restricted_role_cannot_update_a_copy_without_effect() {
        execute("""
                grant @owner to @app;
                grant select, update on sale to @clerk;
                alter table sale enable row level security;
                create policy everything on sale using (true)
                """);
        Shop shop = start("@one");
        shop.model.first = _ ->
                shop.model.jdbc.execute(named("set local role @clerk; update sale set cents = 7; set local role @one"));
        shop.sell(2);

        shop.startRebuild();

        shop.awaitCause("permission denied for table sale");
    }

    @Test
    void a_grant_that_is_revoked_during_the_backfill_leaves_the_copy_too() throws SQLException {
        execute("grant @owner to @app; grant usage on schema public to @clerk; grant select on sale to @clerk");
        Shop shop = start("@one");
        shop.sell(2);
        CompletableFuture<Void> revoked = new CompletableFuture<>();
        shop.model.onReplay(revoked::join);
        try {
            shop.startRebuild();
            String copies =
                    eventually().until(shop::copies, all -> !all.isEmpty()).getFirst();
            assertThat(rows("@clerk", "table " + copies + ".sale")).isZero();

            execute("revoke select on sale from @clerk");

            eventually().until(() -> rows("@clerk", "table " + copies + ".sale") == DENIED);
        } finally {
            revoked.complete(null);
        }
    }
}
