// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.openinview;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Reads;
import dev.fanout.Repartition;
import dev.fanout.StartRefusedException;
import dev.fanout.Subscriber;
import dev.fanout.documents.DocumentStream;
import dev.fanout.spring.boot.CommittedAppends;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.StatelessSession;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.hibernate.SharedSessionCreator;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;

/** Waits inside the interceptor that Spring Boot installs for {@code spring.jpa.open-in-view}. */
@FanoutTest
@Tag("long")
class OpenInViewTest {

    private static final int POOL_SIZE = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Entity(name = "receipt")
    static class Receipt {
        @Id
        String id = "";
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Receipts {
        @PersistenceContext
        EntityManager entityManager;

        @FanoutHandler("receipts")
        @Transactional
        public void on(Placed order) {
            Receipt receipt = new Receipt();
            receipt.id = order.id();
            entityManager.persist(receipt);
        }
    }

    @ImportAutoConfiguration({
        FanoutAutoConfiguration.class,
        FanoutAppenderAutoConfiguration.class,
        FanoutHandlersAutoConfiguration.class,
        FanoutTransactionAutoConfiguration.class,
        FanoutDocumentsAutoConfiguration.class
    })
    @EnableTransactionManagement
    static class Application {
        @Bean
        DataSource dataSource() {
            return database.pool(POOL_SIZE);
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Receipt.class.getPackageName());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean
        FanoutCustomizer children() {
            return builder -> builder.stream("notes", stream -> stream.entities("note"))
                    .child("jobs", child -> child.of("notes").queue())
                    .child("search", child -> child.of("product").projection(event -> Outcome.applied()));
        }
    }

    private static ConfigurableApplicationContext context;
    private static TestDatabase database;

    private final Fanout<?> fanout = context.getBean(Fanout.class);
    private final EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
    private final EntityManager entityManager = SharedEntityManagerCreator.createSharedEntityManager(factory);
    private final TransactionTemplate tx = new TransactionTemplate(context.getBean(JpaTransactionManager.class));

    @BeforeAll
    static void start(TestDatabase testDatabase) {
        database = testDatabase;
        database.execute("""
                create table receipt (id text primary key);
                create table product (id int primary key, name text);
                create view product_search as select id, jsonb_build_object('name', name) as document from product
                """);
        context = new SpringApplicationBuilder(Application.class, Receipts.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.main.banner-mode=off",
                        "fanout.documents.product.view=product_search",
                        "fanout.documents.product.install-triggers=true")
                .run();
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @Test
    void requests_that_hold_every_connection_read_their_writes() throws Exception {
        CountDownLatch poolIsEmpty = new CountDownLatch(POOL_SIZE);
        List<Callable<Applied>> requests = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            String id = "busy-" + i;
            requests.add(() -> inView(() -> {
                Appended placed = place(id);
                poolIsEmpty.countDown();
                assertThat(poolIsEmpty.await(60, TimeUnit.SECONDS)).isTrue();
                Applied result = fanout.awaitApplied("receipts", placed, TIMEOUT);
                assertThat(entityManager.find(Receipt.class, id)).isNotNull();
                return result;
            }));
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Applied> response : threads.invokeAll(requests)) {
                assertThat(response.get()).isEqualTo(Applied.APPLIED);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void a_thread_with_only_a_stateless_session_waits() {
        Appended placed = place("stateless");
        StatelessSession session =
                SharedSessionCreator.createSharedStatelessSession(factory.unwrap(SessionFactory.class));
        TransactionTemplate scope = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
        scope.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);

        scope.executeWithoutResult(_ -> {
            assertThat(session.get(Receipt.class, "none")).isNull();
            assertThat(TransactionSynchronizationManager.getResourceMap().values())
                    .hasAtLeastOneElementOfType(EntityManagerHolder.class);
            assertThat(fanout.awaitApplied("receipts", placed, TIMEOUT)).isEqualTo(Applied.APPLIED);
            assertThat(session.get(Receipt.class, "stateless")).isNotNull();
        });
    }

    @Test
    void every_wait_releases_the_connection_and_the_session_stays_usable() throws Exception {
        Appended placed = place("every");
        assertThat(fanout.awaitApplied("receipts", placed, TIMEOUT)).isEqualTo(Applied.APPLIED);
        DocumentStream products = context.getBean(DocumentStream.class);
        Repartition repartition = fanout.repartition("notes", 2);
        var consumer = fanout.queue("jobs").consume(ConsumerSpec.of(item -> Outcome.applied()));
        var subscription = fanout.subscribe("notes", Filter.anyType(), new IdleSubscriber());
        Map<String, Callable<?>> waits = new LinkedHashMap<>();
        waits.put("one child", () -> fanout.awaitApplied("receipts", placed, TIMEOUT));
        waits.put("all children", () -> fanout.awaitApplied(placed, TIMEOUT));
        waits.put("token", () -> Reads.of(fanout, "receipts", TIMEOUT).fresh(placed.token(), () -> 1, () -> 2));
        waits.put("documents", () -> products.awaitApplied("search", Duration.ZERO));
        waits.put("one document", () -> products.awaitApplied("search", 1, Duration.ZERO));
        waits.put("rebuild", () -> fanout.rebuilds().await("receipts", Duration.ZERO, progress -> {}));
        waits.put(
                "rebuild request",
                () -> assertThatThrownBy(() -> fanout.rebuilds().request("receipts", Duration.ofMillis(1)))
                        .isInstanceOf(StartRefusedException.class));
        waits.put("repartition", () -> repartition.await(Duration.ZERO));
        waits.put(
                "discard",
                () -> fanout.children().discardEvent("receipts", EntityRef.of("order", "every"), 1, TIMEOUT));
        waits.put("status", () -> fanout.inspect().observeStatus());
        waits.put("consumer", () -> consumer.stop(TIMEOUT));
        waits.put("subscription", () -> subscription.stop(TIMEOUT));
        waits.put("engine", () -> {
            boolean stopped = fanout.stop(TIMEOUT);
            fanout.start();
            return stopped;
        });

        inView(() -> {
            Receipt loaded = entityManager.find(Receipt.class, "every");
            for (var wait : waits.entrySet()) {
                takeConnection();
                wait.getValue().call();
                assertThat(holdsConnection()).as(wait.getKey()).isFalse();
            }
            assertThat(entityManager.contains(loaded)).isTrue();
            return place("after-waits");
        });
    }

    @Test
    void a_method_that_only_supports_transactions_releases_the_connection() throws Exception {
        TransactionTemplate supports = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
        supports.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
        inView(() -> supports.execute(status -> {
            assertThat(fanout.awaitApplied("receipts", place("supports"), TIMEOUT))
                    .isEqualTo(Applied.APPLIED);
            return assertThat(holdsConnection()).isFalse();
        }));
    }

    @Test
    void a_transaction_keeps_its_connection_until_its_last_callback() throws Exception {
        Appended placed = place("earlier");
        List<Boolean> held = new ArrayList<>();
        Runnable wait = () -> {
            fanout.awaitApplied("receipts", placed, TIMEOUT);
            held.add(holdsConnection());
        };
        inView(() -> tx.execute(status -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    wait.run();
                }

                @Override
                public void afterCompletion(int outcome) {
                    wait.run();
                }
            });
            wait.run();
            return true;
        }));

        assertThat(held).containsExactly(true, true, true);
    }

    @Test
    void an_open_result_keeps_its_connection() throws Exception {
        Appended placed = place("streamed");
        inView(() -> {
            try (Stream<?> rows = entityManager
                    .unwrap(SessionImplementor.class)
                    .createNativeQuery("select generate_series(1, 3)", Integer.class)
                    .getResultStream()) {
                fanout.awaitApplied("receipts", placed, TIMEOUT);
                return assertThat(rows.toList()).hasSize(3);
            }
        });
    }

    @Test
    void an_advisory_lock_keeps_its_connection() throws Exception {
        Appended placed = place("locked");
        inView(() -> {
            entityManager.createNativeQuery("select pg_try_advisory_lock(7)").getSingleResult();
            fanout.awaitApplied("receipts", placed, TIMEOUT);
            assertThat(holdsConnection()).isTrue();
            return assertThat(entityManager
                            .createNativeQuery("select pg_advisory_unlock(7)")
                            .getSingleResult())
                    .isEqualTo(true);
        });
    }

    private Appended place(String id) {
        try (var committed = CommittedAppends.collect()) {
            tx.executeWithoutResult(status -> context.publishEvent(new Placed(id)));
            return committed.list().get(0);
        }
    }

    private void takeConnection() {
        entityManager.createNativeQuery("select 1").getSingleResult();
        assertThat(holdsConnection()).isTrue();
    }

    private boolean holdsConnection() {
        return entityManager
                .unwrap(SessionImplementor.class)
                .getJdbcCoordinator()
                .getLogicalConnection()
                .isPhysicallyConnected();
    }

    private <R> R inView(Callable<R> controller) throws Exception {
        OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
        view.setEntityManagerFactory(factory);
        ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
        view.preHandle(request);
        try {
            return controller.call();
        } finally {
            view.afterCompletion(request, null);
        }
    }

    private static final class IdleSubscriber implements Subscriber {
        @Override
        public void onEvent(Event event, String token) {}

        @Override
        public void onGap(Gap gap, String token) {}
    }
}
