// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Rebuilds;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A read model under row security, whose data source sets the thread's tenant on each borrowed connection. */
@FanoutTest
@Tag("long")
@Tag("core")
class RowSecurityTenantsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    // snippet: spring-row-security
    static class TenantDataSource extends DelegatingDataSource {
        TenantDataSource(DataSource pool) {
            super(pool);
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            try (var set = connection.prepareStatement("select set_config('app.tenant', ?, false)")) {
                set.setString(1, CurrentTenant.find().orElse("")); // fanout's own work has none
                set.execute();
                return connection;
            } catch (SQLException failure) {
                connection.close();
                throw failure;
            }
        }
    }
    // end

    @FanoutEvent(type = "visit.made", entity = "visit", id = "id", tenant = "shop")
    record Visited(String shop, int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Visits {
        private final JdbcTemplate jdbc;

        Visits(DataSource source) {
            jdbc = new JdbcTemplate(source);
        }

        /** Stores the connection's tenant, the event's tenant, and the number of rows that the policy shows. */
        @Transactional
        @FanoutHandler(value = "visits", tables = "visit")
        public void on(Visited visit) {
            jdbc.update("insert into visit select current_setting('app.tenant'), ?, count(*) from visit", visit.shop());
        }
    }

    private TestDatabase database;
    private String role;

    @BeforeEach
    void createRoleAndTable(TestDatabase given) {
        database = given;
        database.reset();
        role = "tenants_" + database.name();
        application(database.dataSource())
                .run(installer -> assertThat(installer).hasNotFailed());
        database.execute("""
                create role %1$s;
                grant usage on schema fanout, public to %1$s;
                grant all on all tables in schema fanout to %1$s;
                grant all on all sequences in schema fanout to %1$s;
                grant execute on all functions in schema fanout to %1$s;
                create table visit (tenant text, shop text, earlier int);
                alter table visit enable row level security;
                create policy own on visit using (tenant = current_setting('app.tenant'));
                grant select, insert, truncate on visit to %1$s
                """.formatted(role));
    }

    @AfterEach
    void dropRole() {
        database.reset();
        database.execute("drop owned by " + role + "; drop role " + role);
    }

    @Test
    void each_event_is_applied_on_a_connection_of_its_tenant_also_in_a_rebuild_in_place() {
        HikariConfig config = new HikariConfig();
        config.setDataSource(database.dataSource());
        config.setMinimumIdle(0);
        config.setConnectionInitSql("set role " + role);
        try (HikariDataSource pool = new HikariDataSource(config)) {
            application(new TenantDataSource(pool))
                    .withUserConfiguration(EventTenantsTest.TenantContext.class, Visits.class)
                    .run(context -> {
                        List<String> shops = List.of("acme", "bolt", "acme", "acme", "bolt");
                        new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
                                .executeWithoutResult(_ -> {
                                    for (int id = 0; id < shops.size(); id++) {
                                        context.publishEvent(new Visited(shops.get(id), id));
                                    }
                                });
                        awaitVisits();

                        database.execute("update visit set earlier = -1");
                        Fanout<?> fanout = context.getBean(Fanout.class);
                        fanout.rebuilds().request("visits", TIMEOUT, Rebuilds.Option.IN_PLACE);
                        awaitVisits();
                    });
        }
    }

    private void awaitVisits() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                database.column("select concat_ws(' ', tenant, shop, earlier) from visit order by 1"))
                        .containsExactly("acme acme 0", "acme acme 1", "acme acme 2", "bolt bolt 0", "bolt bolt 1"));
    }

    private static ApplicationContextRunner application(DataSource source) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> source, definition -> definition.setDestroyMethodName(""))
                .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(source))
                .withPropertyValues("fanout.streams.visits.entities=visit");
    }
}
