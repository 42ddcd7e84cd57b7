// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.openinview;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.documents.DocumentStream;
import dev.fanout.spring.boot.CommittedAppends;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;

/** A request under open-in-view has the same session before and after a wait, and leaves connections for the handler. */
@FanoutTest
@Tag("long")
class SessionStateTest {

    private static final int POOL_SIZE = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
        HikariDataSource dataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setDataSource(database.dataSource());
            pool.setMaximumPoolSize(POOL_SIZE);
            pool.setSchema("public"); // sets the search_path of each session
            return pool;
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(HikariDataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(OpenInViewTest.Receipt.class.getPackageName());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean
        FanoutCustomizer search() {
            return builder ->
                    builder.child("search", child -> child.of("product").projection(_ -> Outcome.applied()));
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
                create role session_state_user;
                create table receipt (id text primary key);
                create table note (tenant text);
                insert into note select 'tenant-' || n from generate_series(0, 11) n;
                alter table note enable row level security;
                grant select on note to session_state_user;
                create table product (id int primary key, name text);
                create view product_search as select id, jsonb_build_object('name', name) as document from product
                """);
        context = new SpringApplicationBuilder(Application.class, OpenInViewTest.Receipts.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.main.banner-mode=off",
                        "fanout.documents.product.view=product_search",
                        "fanout.documents.product.install-triggers=true")
                .run();
    }

    @AfterEach
    void dropPolicy() {
        database.execute("drop policy if exists own on note");
    }

    @AfterAll
    static void stop() {
        context.close();
        database.execute("drop owned by session_state_user; drop role session_state_user");
    }

    @Test
    void a_policy_keeps_the_connection_and_its_tenant() throws Exception {
        createPolicy();
        inView(() -> {
            execute("set app.tenant = 'tenant-3'");
            assertThat(fanout.awaitApplied("receipts", place("policy"), TIMEOUT))
                    .isEqualTo(Applied.APPLIED);
            assertThat(holdsConnection()).isTrue();
            return assertThat(visibleNotes()).containsExactly("tenant-3");
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    set role session_state_user                  | reset role
                    set session authorization session_state_user | reset session authorization
                    set search_path = pg_catalog, public         | set search_path = public
                    """)
    void a_role_or_a_search_path_keeps_the_connection_until_it_is_reset(String set, String reset) throws Exception {
        Appended placed = place(set);
        inView(() -> {
            execute(set);
            assertThat(fanout.awaitApplied("receipts", placed, TIMEOUT)).isEqualTo(Applied.APPLIED);
            assertThat(holdsConnection()).isTrue();
            var _ = fanout.rebuilds().await("receipts", Duration.ZERO, _ -> {});
            assertThat(holdsConnection()).isTrue();

            execute(reset);
            assertThat(fanout.awaitApplied("receipts", placed, TIMEOUT)).isEqualTo(Applied.APPLIED);
            return assertThat(holdsConnection()).isFalse();
        });
    }

    @Test
    void without_auto_commit_the_wait_leaves_no_transaction_open() throws Exception {
        createPolicy();
        inView(() -> {
            Appended placed = place("manual");
            entityManager.unwrap(SessionImplementor.class).doWork(connection -> connection.setAutoCommit(false));
            assertThat(fanout.awaitApplied("receipts", placed, TIMEOUT)).isEqualTo(Applied.APPLIED);
            tx.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
            OpenInViewTest.Receipt receipt =
                    tx.execute(_ -> entityManager.find(OpenInViewTest.Receipt.class, "manual"));
            return assertThat(receipt).isNotNull();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"event", "list", "all handlers", "document"})
    void waits_that_would_hold_the_last_connections_time_out_at_once(String kind) throws Exception {
        createPolicy();
        DocumentStream products = context.getBean(DocumentStream.class);
        CountDownLatch poolIsEmpty = new CountDownLatch(POOL_SIZE);
        CountDownLatch refused = new CountDownLatch(5);
        List<Future<Applied>> responses = new ArrayList<>();
        // No wait can succeed before five of twelve are refused.
        assertThat(fanout.stop(TIMEOUT)).isTrue();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            try {
                for (int i = 0; i < 12; i++) {
                    String tenant = "tenant-" + i;
                    int product = i;
                    responses.add(threads.submit(() -> inView(() -> {
                        execute("set app.tenant = '" + tenant + "'");
                        execute("insert into product values (" + product + ", '" + kind
                                + "') on conflict (id) do update set name = excluded.name");
                        Appended placed = place(kind + tenant);
                        poolIsEmpty.countDown();
                        assertThat(poolIsEmpty.await(60, TimeUnit.SECONDS)).isTrue();
                        Applied result = switch (kind) {
                            case "event" -> fanout.awaitApplied("receipts", placed, TIMEOUT);
                            case "list" -> fanout.awaitApplied("receipts", TIMEOUT, List.of(placed));
                            case "document" -> products.awaitApplied("search", product, TIMEOUT);
                            default -> fanout.awaitApplied(placed, TIMEOUT).get("receipts");
                        };
                        refused.countDown();
                        assertThat(visibleNotes()).containsExactly(tenant);
                        return result;
                    })));
                }
                assertThat(refused.await(30, TimeUnit.SECONDS)).isTrue();
            } finally {
                fanout.start();
            }
        }

        assertThat(responses.stream()
                        .map(Future::resultNow)
                        .collect(Collectors.groupingBy(result -> result, Collectors.counting())))
                .isEqualTo(Map.of(Applied.APPLIED, 7L, Applied.TIMED_OUT, 5L));
    }

    private static void createPolicy() {
        database.execute("create policy own on note using (tenant = current_setting('app.tenant'))");
    }

    /** Takes the role for one transaction, because the tests' superuser bypasses the policy. */
    private List<String> visibleNotes() {
        return tx.execute(_ -> {
            execute("set local role session_state_user");
            return entityManager
                    .unwrap(SessionImplementor.class)
                    .createNativeQuery("select tenant from note", String.class)
                    .getResultList();
        });
    }

    private void execute(String sql) {
        tx.executeWithoutResult(_ -> entityManager.createNativeQuery(sql).executeUpdate());
    }

    private Appended place(String id) {
        try (var committed = CommittedAppends.collect()) {
            tx.executeWithoutResult(_ -> context.publishEvent(new OpenInViewTest.Placed(id)));
            return committed.list().getFirst();
        }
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
}
