// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.SpringAppender;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutDataSource;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDisabledAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
class SeveralDatabasesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    FanoutAutoConfiguration.class,
                    FanoutAppenderAutoConfiguration.class,
                    FanoutDisabledAutoConfiguration.class,
                    FanoutHandlersAutoConfiguration.class,
                    FanoutTransactionAutoConfiguration.class))
            .withPropertyValues("fanout.streams.orders.entities=order");
    private final AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
        @Override
        protected Object determineCurrentLookupKey() {
            return CurrentTenant.get();
        }
    };
    private final JdbcTransactionManager manager = new JdbcTransactionManager(routing);
    private TestDatabase acme;
    private TestDatabase beta;

    @FanoutEvent(type = "placed", entity = "order", id = "id")
    record Placed(String id) {}

    @BeforeEach
    void createDatabases(TestDatabase database) {
        acme = database;
        acme.reset();
        beta = database.server().createDatabase();
        routing.setTargetDataSources(Map.of("acme", acme.dataSource(), "beta", beta.dataSource()));
    }

    @AfterEach
    void dropDatabase() {
        CurrentTenant.clear();
        beta.close();
    }

    @Test
    @SuppressWarnings("unchecked")
    void anAppendToADatabaseThatTheEngineDoesNotServeIsRefused() {
        Fanout.builder(PostgresStore.of(beta.dataSource())).stream("orders", s -> s.entities("order"))
                .build()
                .close();
        routing.setDefaultTargetDataSource(acme.dataSource());
        withRouting().run(context -> {
            inTransaction("acme", () -> context.publishEvent(new Placed("1")));
            assertThatThrownBy(() -> inTransaction("beta", () -> context.publishEvent(new Placed("2"))))
                    .isInstanceOf(InvalidDataAccessApiUsageException.class)
                    .hasMessageContainingAll(acme.name(), beta.name(), "one engine per database");

            String otherUrl = acme.jdbcUrl() + (acme.jdbcUrl().contains("?") ? "&" : "?") + "ApplicationName=other";
            try (Connection tx = DriverManager.getConnection(otherUrl, acme.user(), acme.password())) {
                tx.setAutoCommit(false);
                context.getBean(Fanout.class).append(tx, Append.to("order", "3").eventJson("placed", "{}"));
                tx.commit();
            }
        });
        assertThat(acme.column("select id from fanout.entity order by id")).containsExactly("1", "3");
        assertThat(beta.column("select id from fanout.entity")).isEmpty();
    }

    @Test
    void aRoutingDataSourceWithoutADefaultIsRefused() {
        withRouting().run(context -> assertThat(context).getFailure().hasMessageContaining("@FanoutDataSource"));
    }

    static class Marked {
        @Bean
        @FanoutDataSource
        DataSource events(TestDatabase database) {
            return database.dataSource();
        }

        @Bean
        JdbcTransactionManager eventTransactions(@FanoutDataSource DataSource events) {
            return new JdbcTransactionManager(events);
        }
    }

    @FanoutProjection(name = "view", stream = "orders", transactional = true)
    static class View {
        private final JdbcTemplate jdbc;

        View(@FanoutDataSource DataSource events) {
            jdbc = new JdbcTemplate(events);
        }

        @OnEvent
        void placed(Placed order) {
            jdbc.update("insert into seen values (?)", order.id());
        }
    }

    @Test
    void theQualifierSelectsTheDataSource() {
        beta.execute("create table seen (id text)");
        for (boolean primary : List.of(true, false)) {
            runner.withBean("other", DataSource.class, acme::dataSource, bean -> bean.setPrimary(primary))
                    .withBean(TestDatabase.class, () -> beta, bean -> bean.setDestroyMethodName(""))
                    .withUserConfiguration(Marked.class, View.class)
                    .run(context -> {
                        new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
                                .executeWithoutResult(status -> context.publishEvent(new Placed("p-" + primary)));
                        Drained.await(context.getBean(Fanout.class), TIMEOUT);
                    });
        }
        assertThat(beta.column("select id from seen")).containsExactlyInAnyOrder("p-true", "p-false");
    }

    @Test
    void oneEnginePerDatabaseDeliversEveryTenant() {
        List<String> seen = new CopyOnWriteArrayList<>();
        Projection search = event -> {
            seen.add(event.entity().id());
            return Outcome.applied();
        };
        Map<String, DataSource> pools = Map.of("acme", acme.dataSource(), "beta", beta.dataSource());
        List<Fanout<Connection>> engines = new ArrayList<>(); // close them at shutdown
        Map<String, SpringAppender> appenders = new HashMap<>();
        pools.forEach((tenant, pool) -> {
            var store = PostgresStore.of(pool);
            Fanout<Connection> engine = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                    .child("search", c -> c.of("orders").projection(search))
                    .build();
            engines.add(engine);
            appenders.put(tenant, SpringAppender.of(engine, routing, manager));
            engine.start();
        });
        EventAppender events = batch -> appenders.get(CurrentTenant.get()).append(batch);
        try {
            withRouting()
                    .withPropertyValues("fanout.enabled=false")
                    .withBean(EventAppender.class, () -> events)
                    .run(context -> {
                        inTransaction("acme", () -> context.publishEvent(new Placed("1")));
                        inTransaction("beta", () -> context.publishEvent(new Placed("2")));
                    });
            engines.forEach(engine -> Drained.await(engine, TIMEOUT));
        } finally {
            engines.forEach(Fanout::close);
        }
        assertThat(seen).containsExactlyInAnyOrder("1", "2");
    }

    private ApplicationContextRunner withRouting() {
        return runner.withBean(DataSource.class, () -> routing).withBean(JdbcTransactionManager.class, () -> manager);
    }

    private void inTransaction(String tenant, Runnable work) {
        CurrentTenant.set(tenant);
        new TransactionTemplate(manager).executeWithoutResult(status -> work.run());
    }
}
