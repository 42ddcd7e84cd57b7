// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceContext;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
class HibernateTenantsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String NOTES = "select tenant || '/' || id from note order by id";

    private TestDatabase database;

    @Component
    static class TenantContext implements DeliveryContext {
        @Override
        public AutoCloseable open(String tenant) {
            CurrentTenant.set(tenant);
            return CurrentTenant::clear;
        }

        @Override
        public AutoCloseable openForReset() {
            return open(CurrentTenant.ROOT); // the resolver's isRoot accepts it
        }
    }

    @FanoutProjection(name = "notes", stream = "orders", transactional = true)
    static class Notes {
        @PersistenceContext
        EntityManager entities;

        @OnEvent("placed")
        void placed(Event event) {
            entities.persist(new Note(event.entity().id()));
        }

        @OnReset
        void reset() {
            entities.createQuery("delete from Note").executeUpdate();
        }
    }

    @FanoutProjection(name = "batches", stream = "orders", concurrency = "2")
    static class Batches implements Projection {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            seen.add(CurrentTenant.get() + "/" + event.entity().id());
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> batch) {
            return batch.stream().map(this::apply).toList();
        }
    }

    @FanoutConsumer(queue = "mail", stream = "orders", tenant = "beta")
    static class Mail {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @PersistenceContext
        EntityManager entities;

        @OnEvent("placed")
        void placed(Event event) {
            seen.add(CurrentTenant.get() + "/" + event.entity().id());
        }
    }

    @FanoutProjection(name = "own", stream = "orders")
    static class OwnTenant {
        @PersistenceContext
        EntityManager entities;

        @Autowired
        JpaTransactionManager manager;

        @OnEvent("placed")
        void placed(Event event) {
            CurrentTenant.set(event.entity().tenant());
            try {
                new TransactionTemplate(manager)
                        .executeWithoutResult(
                                status -> entities.merge(new Note(event.entity().id())));
            } finally {
                CurrentTenant.clear();
            }
        }
    }

    @FanoutEvent(type = "placed", entity = "order", id = "id")
    record Placed(String id) {}

    @EnableTransactionManagement
    static class NoteWriter {
        @PersistenceContext
        EntityManager entities;

        @Transactional
        void write(Placed order) {
            entities.merge(new Note(order.id()));
        }
    }

    static class DelegatingHandler {
        @Autowired
        NoteWriter writer;

        @FanoutHandler("write-note")
        void on(Placed order) {
            writer.write(order);
        }
    }

    static class TransactionalHandler extends DelegatingHandler {
        @Override
        @Transactional
        void on(Placed order) {
            super.on(order);
        }
    }

    static class Transactions {
        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    static class Resolver implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return CurrentTenant.get();
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }

        @Override
        public boolean isRoot(String tenant) {
            return tenant.equals(CurrentTenant.ROOT);
        }
    }

    @BeforeEach
    void createTable(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("create table note (id text primary key, tenant text)");
    }

    @Test
    @SuppressWarnings("unchecked")
    void eachHandlerRunsUnderTheTenantOfItsEvent() {
        AtomicBoolean failed = new AtomicBoolean();
        DeliveryContext failsOnce = new TenantContext() {
            @Override
            public AutoCloseable open(String tenant) {
                if (tenant.equals("beta") && !failed.getAndSet(true)) {
                    throw new IllegalStateException("injected");
                }
                return super.open(tenant);
            }
        };
        runner(Map.of(), Notes.class, Batches.class, Mail.class)
                .withBean(DeliveryContext.class, () -> failsOnce)
                .run(context -> {
                    Fanout<Connection> fanout = context.getBean(Fanout.class);
                    List<String> expected = List.of("acme/1", "beta/2", "acme/3", "beta/4");
                    List<Append> batch = expected.stream()
                            .map(name -> new EntityRef(name.substring(0, 4), "order", name.substring(5)))
                            .map(entity -> Append.to(entity).eventJson("placed", "{}"))
                            .toList();
                    fanout.inTransaction(tx -> fanout.append(tx, batch));
                    Drained.await(fanout, TIMEOUT);

                    assertThat(database.column(NOTES)).isEqualTo(expected);
                    assertThat(context.getBean(Batches.class).seen).containsExactlyInAnyOrderElementsOf(expected);
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(context.getBean(Mail.class).seen)
                                    .containsExactlyInAnyOrder("beta/2", "beta/4"));

                    database.execute("insert into note values ('stale', 'beta')");
                    fanout.rebuilds().start("notes");
                    assertThat(fanout.rebuilds().await("notes", TIMEOUT, progress -> {}))
                            .map(Rebuild::state)
                            .contains(Rebuild.State.DONE);
                    assertThat(database.column(NOTES)).isEqualTo(expected);
                });
    }

    @Test
    void aTransactionalProjectionThatUsesHibernateNeedsAContext() {
        runner(Map.of(), Notes.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("Define a DeliveryContext bean"));
    }

    @Test
    @SuppressWarnings("unchecked")
    void handlersThatMayBeCorrectWithoutAContextRunWithAWarning() {
        FanoutCustomizer declared = builder ->
                builder.child("plain", child -> child.of("orders").transactional((event, tx) -> Outcome.applied()));
        runner(Map.of(), Batches.class)
                .withBean("own", OwnTenant.class)
                .withBean("mail", Mail.class)
                .withBean(FanoutCustomizer.class, () -> declared)
                .run(context -> {
                    Fanout<Connection> fanout = context.getBean(Fanout.class);
                    fanout.inTransaction(tx -> fanout.append(
                            tx, Append.to(new EntityRef("beta", "order", "1")).eventJson("placed", "{}")));
                    Drained.await(fanout, TIMEOUT);

                    assertThat(database.column(NOTES)).containsExactly("beta/1");
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(fanout.status().problems())
                                    .extracting(problem ->
                                            problem.severity() + " " + problem.kind() + " " + problem.subject())
                                    .containsExactlyInAnyOrder(
                                            "ADVICE hibernate_tenant own",
                                            "ADVICE hibernate_tenant mail",
                                            "ADVICE hibernate_tenant plain"));
                });
    }

    @Test
    @SuppressWarnings("serial")
    void aTransactionalProjectionIsRefusedWithAConnectionPerTenant() {
        var provider = new AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>() {
            @Override
            protected DataSource selectAnyDataSource() {
                return database.dataSource();
            }

            @Override
            protected DataSource selectDataSource(String tenant) {
                return database.dataSource();
            }
        };
        runner(Map.of("hibernate.multi_tenant_connection_provider", provider), Notes.class, TenantContext.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("all tenants to one schema"));

        Map<String, Object> perTenant = Map.of("hibernate.multi_tenant_connection_provider", provider);
        runner(perTenant, TransactionalHandler.class, NoteWriter.class, TenantContext.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("move @Transactional from a @FanoutHandler to another bean"));
        runner(perTenant, DelegatingHandler.class, NoteWriter.class, TenantContext.class)
                .run(context -> {
                    @SuppressWarnings("unchecked")
                    Fanout<Connection> fanout = context.getBean(Fanout.class);
                    fanout.inTransaction(tx -> fanout.append(
                            tx, Append.to(new EntityRef("beta", "order", "1")).event("placed", new Placed("1"))));
                    await().atMost(TIMEOUT)
                            .untilAsserted(
                                    () -> assertThat(database.column(NOTES)).containsExactly("beta/1"));
                });
    }

    private ApplicationContextRunner runner(Map<String, Object> hibernate, Class<?>... beans) {
        DataSource dataSource = database.dataSource();
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource)
                .withBean("entityManagerFactory", LocalContainerEntityManagerFactoryBean.class, () -> {
                    Map<String, Object> properties = new HashMap<>(hibernate);
                    properties.put("hibernate.tenant_identifier_resolver", new Resolver());
                    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
                    factory.setDataSource(dataSource);
                    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
                    factory.setPackagesToScan(Note.class.getPackageName());
                    factory.setJpaPropertyMap(properties);
                    return factory;
                })
                .withPropertyValues("fanout.streams.orders.entities=order", "fanout.retry-backoff=10ms")
                .withUserConfiguration(Transactions.class)
                .withUserConfiguration(beans);
    }
}
