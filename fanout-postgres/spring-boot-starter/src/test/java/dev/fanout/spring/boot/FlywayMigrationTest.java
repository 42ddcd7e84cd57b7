// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutFlywayAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.callback.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.support.SpringFactoriesLoader;

/** Starts an application with {@code fanout.migration=flyway}, whose own role may create nothing. */
@FanoutTest
@Tag("long")
class FlywayMigrationTest {

    private final TestDatabase database;

    @TempDir
    private Path migrations;

    FlywayMigrationTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void prepare() throws IOException {
        database.execute("drop schema if exists fanout, events, shop cascade");
        database.execute("create role flyway_shop login password 'x'");
        Files.writeString(migrations.resolve("V1__import.sql"), "select events.emit('order', '7', 'order.imported');");
    }

    @AfterEach
    void dropRole() {
        database.execute("drop owned by flyway_shop cascade; drop role flyway_shop");
    }

    @Test
    void an_event_from_the_first_migration_reaches_a_projection() {
        CompletableFuture<String> delivered = new CompletableFuture<>();
        FanoutCustomizer projection = builder -> builder.child(
                "view",
                child -> child.of("orders").projection(event -> {
                    delivered.complete(event.type());
                    return Outcome.applied();
                }));

        withFlyway().withBean(FanoutCustomizer.class, () -> projection).run(context -> {
            assertThat(context).hasNotFailed();
            assertThat(delivered.get(2, TimeUnit.MINUTES)).isEqualTo("order.imported");
            assertThat(database.text("select retention::text from events.stream"))
                    .isIn("30 days", "720:00:00");
        });
    }

    @Test
    void an_application_that_owns_the_older_tables_may_use_one_that_flyway_has_added() {
        ApplicationContextRunner migration = withFlyway().withPropertyValues("fanout.enabled=false");
        migration.run(context -> assertThat(context).hasNotFailed());
        database.execute("alter table events.lease owner to flyway_shop; revoke all on events.timer from flyway_shop");
        migration.run(context -> assertThat(
                        database.number("select has_table_privilege('flyway_shop', 'events.timer', 'insert')::int"))
                .isOne());
    }

    @Test
    void the_role_that_flyways_init_sql_sets_owns_the_trigger_functions() throws IOException {
        database.execute(
                database.text("select format('grant create on database %I to flyway_shop', current_database())"));
        Files.writeString(migrations.resolve("V2__product.sql"), """
                create table product (id int primary key, name text);
                create view product_document as select id, name from product;""");
        withFlyway()
                .withConfiguration(AutoConfigurations.of(FanoutDocumentsAutoConfiguration.class))
                .withPropertyValues(
                        "spring.flyway.init-sqls=set role flyway_shop",
                        "fanout.documents.product.view=shop.product_document",
                        "fanout.documents.product.install-triggers=true")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(database.text("""
                select distinct proowner::regrole::text from pg_proc p join pg_trigger on tgfoid = p.oid
                where tgrelid = 'shop.product'::regclass""")).isEqualTo("flyway_shop");
    }

    @Test
    void the_migrations_also_run_while_fanout_is_disabled() {
        withFlyway().withPropertyValues("fanout.enabled=false").run(context -> {
            assertThat(context).hasNotFailed().doesNotHaveBean(Fanout.class);
            assertThat(database.number("select count(*) from events.outbox")).isOne();
        });
    }

    @Test
    void a_start_without_flyway_is_refused_with_the_cause() {
        runner().run(context -> assertThat(context).getFailure().hasMessageContaining("spring-boot-starter-flyway"));
    }

    @Test
    void a_migration_that_emits_to_no_stream_is_reported_with_the_property() {
        withFlyway().withPropertyValues("fanout.streams.orders.entities=cart").run(context -> {
            FailureAnalysis analysis =
                    SpringFactoriesLoader.forDefaultResourceLocation()
                            .load(FailureAnalyzer.class, (type, name, failure) -> {})
                            .stream()
                            .filter(analyzer -> analyzer.getClass().getName().startsWith("dev.fanout."))
                            .findFirst()
                            .orElseThrow()
                            .analyze(context.getStartupFailure());

            assertThat(analysis.getDescription()).contains("entity type \"order\" is carried by no stream");
            assertThat(analysis.getAction()).contains("fanout.streams.order.entities=order");
        });
    }

    @Test
    void a_callback_in_the_package_db_callback_runs_beside_fanouts(@TempDir Path folder) throws IOException {
        try (URLClassLoader loader = withScannedCallback(folder)) {
            withFlyway()
                    .withClassLoader(loader)
                    .run(context -> assertThat(context).hasNotFailed());
        }

        assertThat(database.column("select name from events.stream")).containsExactly("orders");
        assertThat(database.number("select count(to_regclass('shop.audited'))")).isOne();
    }

    @Test
    void with_several_flyway_beans_the_refusal_names_the_package_db_callback(@TempDir Path folder) throws IOException {
        Files.delete(migrations.resolve("V1__import.sql"));
        try (URLClassLoader loader = withScannedCallback(folder)) {
            runner().withClassLoader(loader)
                    .withUserConfiguration(OwnFlyway.class)
                    .withBean("reports", Flyway.class, () -> Flyway.configure().load())
                    .run(context -> assertThat(context)
                            .getFailure()
                            .hasMessageContaining("move your callbacks out of the package db.callback"));
        }
    }

    @Test
    void the_default_mode_adds_no_callback() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FanoutFlywayAutoConfiguration.class))
                .run(context -> assertThat(context).doesNotHaveBean(Callback.class));
    }

    /** Compiles the callback here, because on the tests' class path it would reach every Flyway. */
    private static URLClassLoader withScannedCallback(Path folder) throws IOException {
        Path source = Files.createDirectories(folder.resolve("db/callback")).resolve("Audit.java");
        Files.writeString(source, """
                package db.callback;
                import org.flywaydb.core.api.callback.*;
                public class Audit extends BaseCallback {
                    public void handle(Event event, Context context) {
                        try (var statement = context.getConnection().createStatement()) {
                            if (event == Event.AFTER_MIGRATE) statement.execute("create table shop.audited ()");
                        } catch (java.sql.SQLException e) {
                            throw new IllegalStateException(e);
                        }
                    }
                }
                """);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                source.toString()))
                .isZero();
        return new URLClassLoader(new URL[] {folder.toUri().toURL()}, Flyway.class.getClassLoader());
    }

    /** Boot's Flyway module is not on this class path, so the application defines Flyway. HostsTest uses that module. */
    private ApplicationContextRunner withFlyway() {
        return runner().withUserConfiguration(OwnFlyway.class);
    }

    private ApplicationContextRunner runner() {
        PGSimpleDataSource application = new PGSimpleDataSource();
        application.setUrl(database.jdbcUrl());
        application.setUser("flyway_shop");
        application.setPassword("x");
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutFlywayAutoConfiguration.class))
                .withBean(DataSource.class, () -> application)
                .withPropertyValues(
                        "fanout.migration=flyway",
                        "fanout.schema=events",
                        "fanout.stream-retention=30d",
                        "fanout.streams.orders.entities=order",
                        "spring.flyway.url=" + database.jdbcUrl(),
                        "spring.flyway.user=" + database.user(),
                        "spring.flyway.password=" + database.password(),
                        "spring.flyway.schemas=shop",
                        "spring.flyway.locations=filesystem:" + migrations);
    }

    static class OwnFlyway {
        @Bean(initMethod = "migrate")
        Flyway flyway(Environment properties, ObjectProvider<Callback> callbacks) {
            return Flyway.configure()
                    .dataSource(
                            properties.getProperty("spring.flyway.url"),
                            properties.getProperty("spring.flyway.user"),
                            properties.getProperty("spring.flyway.password"))
                    .schemas("shop")
                    .initSql(properties.getProperty("spring.flyway.init-sqls"))
                    .locations(properties.getProperty("spring.flyway.locations"))
                    .callbacks(callbacks.getObject())
                    .load();
        }
    }
}
