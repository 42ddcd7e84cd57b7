// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.documents.Documents;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.flyway.FanoutCallback;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;

/** Flyway runs as a role that cannot create roles, and the application as a role that cannot create anything. */
@FanoutTest
@Tag("long")
class FlywayCallbackTest {

    /** Needs quoting, and contains the special characters of a regular expression's replacement. */
    private static final String APPLICATION = "Hosted-app$1";

    private static final String OBJECTS = """
            select concat_ws(' ', relname, relkind, reloptions, attname, format_type(atttypid, atttypmod), attnotnull,
                             case when relkind = 'i' then pg_get_indexdef(c.oid) when relkind = 'v' then pg_get_viewdef(c.oid) end)
              from pg_class c join pg_attribute on attrelid = c.oid where relnamespace = 'fanout'::regnamespace
            union all select pg_get_functiondef(oid) from pg_proc where pronamespace = 'fanout'::regnamespace and prokind = 'f'
            union all select conname || pg_get_constraintdef(oid) from pg_constraint where connamespace = 'fanout'::regnamespace
            union all select concat_ws(' ', installed_rank, version, script, checksum, success) from fanout.flyway_schema_history
            order by 1""";

    private static final String PRIVILEGES = """
            with r (name) as (select ?::name)
            select concat_ws(' ', p, relname) from r, pg_class, unnest(array['select', 'insert', 'update', 'delete', 'truncate']) p
             where relnamespace = ?::regnamespace and relkind in ('r', 'p', 'v') and has_table_privilege(r.name, oid, p)
            order by 1""";

    private final TestDatabase database;

    @TempDir
    private Path migrations;

    FlywayCallbackTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createRoles() {
        database.execute("drop schema if exists fanout cascade");
        database.execute(
                "create role hosted_owner login password 'x'; create role \"Hosted-app$1\" login password 'x'");
        database.execute("grant create on database \"" + database.name() + "\" to hosted_owner");
    }

    @AfterEach
    void dropRoles() {
        database.execute("drop schema if exists fanout, scripted cascade");
        database.execute("drop owned by hosted_owner cascade; drop owned by \"Hosted-app$1\"");
        database.execute(
                "drop role if exists hosted_owner, \"Hosted-app$1\", hosted_reader, hosted_appender, hosted_runner");
    }

    @Test
    void migrations_use_emit_and_document_triggers_on_an_empty_database() throws IOException {
        String table = "create table shop.item (id int primary key, name text);";
        database.execute("create schema shop; " + table);
        String triggers = Documents.of("item")
                .query("select id, to_jsonb(name) as document from shop.item")
                .triggerSql(database.dataSource());
        database.execute("drop schema shop cascade");
        Files.writeString(migrations.resolve("V1__table.sql"), table);
        Files.writeString(migrations.resolve("V2__triggers.sql"), triggers);
        Files.writeString(migrations.resolve("V3__emit.sql"), "select fanout.emit('asset', '1', 'asset.imported');");

        flyway().callbacks(callback().streams(Settings.defaults(), List.of(Shop.ASSETS)))
                .load()
                .migrate();

        runAsApplication("fanout");
        assertThat(database.column("select type from fanout.event order by seq"))
                .containsExactly("asset.imported", "asset.renamed");
        assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(2);
        assertThat(database.number("select count(*) from pg_trigger where tgrelid = 'shop.item'::regclass"))
                .isPositive();
    }

    @Test
    void the_schema_equals_that_of_a_store_and_the_privileges_those_of_a_runner() {
        Shop.on(database.dataSource()).close();
        List<String> expected = database.column(OBJECTS);
        database.execute("drop schema fanout cascade");
        database.execute(PostgresStore.script("scripted", "hosted"));
        // Common default privileges, which cover only a part of what fanout needs.
        database.execute("alter default privileges for role hosted_owner grant usage on schemas to \"Hosted-app$1\";"
                + "alter default privileges for role hosted_owner revoke execute on functions from public");

        flyway().callbacks(callback().streams(Settings.defaults(), List.of(Shop.ASSETS)))
                .load()
                .migrate();

        assertThat(database.column(OBJECTS)).isEqualTo(expected);
        assertThat(database.column(PRIVILEGES, APPLICATION, "fanout"))
                .isNotEmpty()
                .isEqualTo(database.column(PRIVILEGES, "hosted_runner", "scripted"));
        runAsApplication("fanout");
    }

    @Test
    void a_private_function_in_the_schema_stays_private() {
        Flyway flyway = flyway().callbacks(callback()).load();
        flyway.migrate();
        database.execute("""
                create function fanout.purge() returns integer language sql security definer as 'select 1';
                alter function fanout.purge owner to hosted_owner;
                revoke execute on function fanout.purge from public""");

        flyway.migrate();

        assertThat(database.text("select has_function_privilege(?, 'fanout.purge()', 'execute')::text", APPLICATION))
                .isEqualTo("false");
    }

    @Test
    void an_older_schema_is_upgraded_without_a_pending_migration() {
        Flyway.configure()
                .dataSource(Logins.as(database, "hosted_owner"))
                .schemas("fanout")
                .locations("classpath:dev/fanout/postgres/migration")
                .placeholders(Map.of("schema", "fanout"))
                .target("7")
                .load()
                .migrate();
        assertThatThrownBy(() -> runAsApplication("fanout"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("fanout.migration=flyway", "FanoutCallback", "out of the package db.callback");

        assertThat(flyway().callbacks(callback()).load().migrate().migrationsExecuted)
                .isZero();

        runAsApplication("fanout");
        String versions = "select xmin::text from pg_class where relnamespace = 'fanout'::regnamespace order by oid";
        List<String> before = database.column(versions);
        flyway().callbacks(callback()).load().migrate();
        assertThat(database.column(versions)).as("a second run changes nothing").isEqualTo(before);
    }

    @Test
    void placeholders_configure_two_concurrent_runs_on_a_pool_without_autocommit() {
        database.execute("create schema shop authorization hosted_owner");
        flyway().load().migrate();
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(Logins.as(database, "hosted_owner"));
            pool.setAutoCommit(false);
            Runnable run = () -> flyway().dataSource(pool)
                    .callbacks(FanoutCallback.class.getName())
                    .placeholders(Map.of("fanout_schema", "events", "fanout_role", APPLICATION))
                    .load()
                    .migrate();
            CompletableFuture<Void> other = CompletableFuture.runAsync(run);
            run.run();
            other.join();
        }

        runAsApplication("events");
    }

    /** Gives the command's options to Flyway's library, with a class loader in place of the folder of jars. */
    @Test
    void the_manuals_command_needs_only_the_three_jars_that_it_names() throws IOException {
        Map<String, String> options = new HashMap<>();
        Files.readAllLines(Path.of("../../docs/reference/upgrading.md")).stream()
                .filter(line -> line.startsWith("flyway migrate "))
                .flatMap(line -> Stream.of(line.split(" -", -1)).skip(1))
                .map(option -> option.split("=", 2))
                .forEach(option -> options.put("flyway." + option[0], option[1]));
        assertThat(options.remove("flyway.jarDirs")).isEqualTo("jars");
        assertThat(options.replace("flyway.placeholders.fanout_role", APPLICATION))
                .isEqualTo("shop");
        URL[] jars = Stream.of(Fanout.class, FanoutCallback.class, Logger.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        ClassLoader flywayAndDriver = new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                return name.matches("org\\.(flywaydb|postgresql)\\..*")
                        ? super.loadClass(name, resolve)
                        : getPlatformClassLoader().loadClass(name);
            }
        };

        try (URLClassLoader loader = new URLClassLoader(jars, flywayAndDriver)) {
            Flyway flyway = Flyway.configure(loader)
                    .dataSource(Logins.as(database, "hosted_owner"))
                    .schemas("shop")
                    .locations("filesystem:" + migrations)
                    .configuration(options)
                    .load();
            assertThat(flyway.getConfiguration().getCallbacks())
                    .singleElement()
                    .matches(callback -> loader.equals(callback.getClass().getClassLoader()));
            flyway.migrate();
        }

        runAsApplication("fanout");
    }

    @Test
    void a_schema_that_a_test_has_emptied_is_accepted() {
        Flyway flyway = flyway().callbacks(callback()).load();
        flyway.migrate();
        database.execute("truncate "
                + database.text(
                        "select string_agg('fanout.' || tablename, ', ') from pg_tables where schemaname = 'fanout'"));

        flyway.migrate();

        Shop.on(database.dataSource()).close();
        runAsApplication("fanout");
    }

    @Test
    void a_retention_that_the_engine_would_refuse_is_not_stored() {
        StreamSpec tooShort = Shop.ASSETS.retention(Duration.ofSeconds(1));

        flyway().callbacks(callback().streams(Settings.defaults(), List.of(tooShort)))
                .load()
                .migrate();

        assertThat(database.number("select count(*) from fanout.stream")).isZero();
    }

    @Test
    void a_role_that_cannot_migrate_is_refused_with_the_remedy() {
        database.execute("create schema shop authorization hosted_owner");
        database.execute("revoke create on database \"" + database.name() + "\" from hosted_owner");
        Flyway flyway = flyway().callbacks(callback()).load();
        assertThatThrownBy(flyway::migrate).hasMessageContainingAll("hosted_owner", "grant it CREATE on the database");

        Shop.on(database.dataSource()).close();
        assertThatThrownBy(flyway::migrate).hasMessageContaining("belong to role " + database.user());
    }

    @Test
    void the_default_schema_of_flyway_is_refused_before_anything_is_written() throws IOException {
        Files.writeString(migrations.resolve("V1__table.sql"), "create table item (id int)");
        PGSimpleDataSource onSearchPath = new PGSimpleDataSource();
        onSearchPath.setUrl(database.jdbcUrl());
        onSearchPath.setUser("hosted_owner");
        onSearchPath.setPassword("x");
        onSearchPath.setCurrentSchema("fanout");

        for (FluentConfiguration shared : List.of(
                flyway().schemas("fanout", "shop"),
                flyway().schemas("shop", "fanout").defaultSchema("fanout"),
                flyway().schemas().dataSource(onSearchPath))) {
            assertThatThrownBy(shared.callbacks(callback()).load()::migrate)
                    .hasMessageContainingAll("schema fanout is also Flyway's default schema", "another schema");
            assertThat(database.column("select tablename from pg_tables where schemaname = 'fanout'"))
                    .containsExactly("flyway_schema_history");
            assertThat(database.number("select count(*) from fanout.flyway_schema_history where version is not null"))
                    .isZero();
        }

        flyway().callbacks(callback()).load().migrate();
        assertThat(database.number("select count(*) from shop.item")).isZero();
        runAsApplication("fanout");
    }

    private FluentConfiguration flyway() {
        return Flyway.configure()
                .dataSource(Logins.as(database, "hosted_owner"))
                .schemas("shop")
                .locations("filesystem:" + migrations);
    }

    private FanoutCallback callback() {
        return new FanoutCallback("fanout", Logins.as(database, APPLICATION));
    }

    private void runAsApplication(String schema) {
        DataSource login = Logins.as(database, APPLICATION);
        try (PostgresStore store = PostgresStore.builder(login)
                .schema(schema)
                .migration(MigrationMode.VALIDATE)
                .build()) {
            Shop shop = new Shop(store);
            Storage.of(store).lifecycle().checkMayRun(List.of());
            Storage.of(store).appends().inTransaction(tx -> shop.append(tx, "2", "asset.renamed"));
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
