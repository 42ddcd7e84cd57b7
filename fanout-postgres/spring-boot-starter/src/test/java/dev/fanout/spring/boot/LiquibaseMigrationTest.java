// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutLiquibaseAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import liquibase.exception.LiquibaseException;
import liquibase.integration.spring.SpringLiquibase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.util.ReflectionUtils;

/**
 * Starts an application with {@code fanout.migration=liquibase}, whose own role may create nothing. Boot's Liquibase module is not
 * on this class path, so the application defines the bean. HostsTest uses that module.
 */
@FanoutTest
@Tag("long")
class LiquibaseMigrationTest {

    private final TestDatabase database;

    LiquibaseMigrationTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createRoles() {
        database.execute("""
                create role liquibase_shop login password 'x';
                create role liquibase_owner login password 'x';
                grant create on schema public to liquibase_owner""");
        database.execute("grant create on database \"" + database.name() + "\" to liquibase_owner");
    }

    @AfterEach
    void dropRoles() {
        database.execute(
                "drop owned by liquibase_shop, liquibase_owner cascade; drop role liquibase_shop, liquibase_owner");
    }

    @Test
    void the_owner_migrates_and_installs_triggers_and_the_application_delivers_a_changesets_event() {
        CompletableFuture<String> delivered = new CompletableFuture<>();
        FanoutCustomizer projection = builder -> builder.child(
                "view",
                child -> child.of("orders").projection(event -> {
                    delivered.complete(event.type());
                    return Outcome.applied();
                }));

        withLiquibase("liquibase_owner")
                .withBean(FanoutCustomizer.class, () -> projection)
                .withConfiguration(AutoConfigurations.of(FanoutDocumentsAutoConfiguration.class))
                .withPropertyValues(
                        "fanout.documents.product.view=product_document",
                        "fanout.documents.product.install-triggers=true")
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(delivered.get(2, TimeUnit.MINUTES)).isEqualTo("order.imported");
                });

        assertThat(database.column("select distinct tableowner from pg_tables where schemaname = 'events'"))
                .containsExactly("liquibase_owner");
        assertThat(database.number("select count(*) from pg_trigger where tgrelid = 'product'::regclass"))
                .isPositive();
    }

    @Test
    void the_migration_also_runs_while_fanout_is_disabled_and_without_a_pending_changeset() {
        ApplicationContextRunner migration =
                withLiquibase("liquibase_owner").withPropertyValues("fanout.enabled=false");
        migration.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(Fanout.class));
        assertThat(database.number("select count(*) from events.outbox")).isOne();

        database.execute("drop schema events cascade");
        migration.run(context -> assertThat(context).hasNotFailed());
        assertThat(database.number("select has_table_privilege('liquibase_shop', 'events.lease', 'insert')::int"))
                .isOne();
    }

    @Test
    void a_login_that_may_not_create_the_schema_is_named() {
        withLiquibase("liquibase_shop")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("Liquibase's role liquibase_shop may not migrate schema events"));
    }

    @Test
    void a_disabled_liquibase_migrates_nothing_and_the_refusal_says_so() {
        runner().withBean(SpringLiquibase.class, this::idleLiquibase)
                .withPropertyValues("spring.liquibase.enabled=false")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("check that Liquibase is enabled"));
    }

    @Test
    void of_several_liquibase_beans_only_the_primary_one_migrates() {
        ApplicationContextRunner reports = runner().withPropertyValues("fanout.enabled=false")
                .withBean("reports", SpringLiquibase.class, this::idleLiquibase);

        reports.withBean(SpringLiquibase.class, () -> liquibase("liquibase_owner"))
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("reports", "@Primary"));
        reports.withBean(SpringLiquibase.class, () -> liquibase("liquibase_owner"), bean -> bean.setPrimary(true))
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(database.text(
                        "select tableowner from pg_tables where schemaname = 'events' and tablename = 'event'"))
                .isEqualTo("liquibase_owner");
    }

    @Test
    void only_this_mode_needs_liquibase_and_it_needs_no_flyway() {
        ApplicationContextRunner without = new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("liquibase"))
                .withConfiguration(AutoConfigurations.of(FanoutLiquibaseAutoConfiguration.class));

        without.run(context -> assertThat(context).hasNotFailed());
        without.withPropertyValues("fanout.migration=liquibase")
                .run(context -> assertThat(context)
                        .getFailure()
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContaining("add spring-boot-starter-liquibase"));
        without.withClassLoader(new FilteredClassLoader("org.flywaydb"))
                .withPropertyValues("fanout.migration=liquibase")
                .run(context -> assertThat(context).hasNotFailed());
    }

    private ApplicationContextRunner withLiquibase(String role) {
        return runner().withBean(SpringLiquibase.class, () -> liquibase(role));
    }

    /** Has the superuser's login, so the schema would have another owner if fanout used it. */
    private SpringLiquibase idleLiquibase() {
        SpringLiquibase liquibase = new SpringLiquibase();
        liquibase.setDataSource(database.dataSource());
        liquibase.setShouldRun(false);
        return liquibase;
    }

    private SpringLiquibase liquibase(String role) {
        SpringLiquibase liquibase = new SpringLiquibase();
        liquibase.setDataSource(login(role));
        liquibase.setChangeLog("classpath:dev/fanout/spring/boot/shop-changelog.sql");
        liquibase.setAnalyticsEnabled(false);
        return liquibase;
    }

    private DataSource login(String role) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        source.setUser(role);
        source.setPassword("x");
        return source;
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutLiquibaseAutoConfiguration.class))
                .withBean(DataSource.class, () -> login("liquibase_shop"))
                .withPropertyValues(
                        "fanout.migration=liquibase", "fanout.schema=events", "fanout.streams.orders.entities=order");
    }

    @Test
    void a_bean_that_closes_its_pool_after_the_changesets_starts() {
        HikariDataSource own = new HikariDataSource();
        own.setDataSource(login("liquibase_owner"));
        SpringLiquibase closing = new SpringLiquibase() {
            @Override
            public void afterPropertiesSet() throws LiquibaseException {
                super.afterPropertiesSet();
                // As Spring Boot's DataSourceClosingSpringLiquibase does
                ReflectionUtils.invokeMethod(
                        ReflectionUtils.findMethod(getDataSource().getClass(), "close"), getDataSource());
            }
        };
        closing.setDataSource(own);
        closing.setChangeLog("classpath:dev/fanout/spring/boot/shop-changelog.sql");
        closing.setAnalyticsEnabled(false);

        runner().withBean(SpringLiquibase.class, () -> closing)
                .withConfiguration(AutoConfigurations.of(FanoutDocumentsAutoConfiguration.class))
                .run(context -> {
                    assertThat(context).hasNotFailed().hasSingleBean(Fanout.class);
                    assertThat(own.isClosed()).isTrue();
                });
    }
}
