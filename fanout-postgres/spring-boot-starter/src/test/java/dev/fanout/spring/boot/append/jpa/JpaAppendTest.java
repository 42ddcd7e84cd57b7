// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.spring.boot.CommittedAppends;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FlushModeType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.domain.AbstractAggregateRoot;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
@Tag("core")
class JpaAppendTest {

    @Entity(name = "purchase")
    static class Purchase extends AbstractAggregateRoot<Purchase> {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        @Nullable
        Long id;

        @Version
        @Nullable
        Long version;

        String note = "";

        @Transient
        Runnable onWrite = () -> {};

        void register(Object event) {
            registerEvent(event);
        }

        @PostPersist
        @PostUpdate
        void written() {
            onWrite.run();
        }
    }

    interface Purchases extends JpaRepository<Purchase, Long> {}

    /** Reads the generated id when it is appended, which is after the save. */
    @FanoutEvent(type = "purchase.placed", entity = "purchase", id = "purchaseId")
    static final class Placed {
        private final Purchase purchase;

        Placed(Purchase purchase) {
            this.purchase = purchase;
        }

        public @Nullable Long getPurchaseId() {
            return purchase.id;
        }
    }

    @FanoutEvent(type = "purchase.removed", entity = "purchase", id = "purchaseId", deleted = true)
    record Removed(@Nullable Long purchaseId) {}

    @ImportAutoConfiguration({FanoutAutoConfiguration.class, FanoutAppenderAutoConfiguration.class})
    @EnableJpaRepositories(considerNestedRepositories = true)
    static class Application {
        @Bean
        DataSource dataSource() {
            return database.pool(8);
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Purchase.class.getPackageName());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean
        FanoutCustomizer stream() {
            return builder -> builder.stream("purchases", stream -> stream.entities("purchase"));
        }

        @Bean
        ApplicationRunner runner(JpaTransactionManager manager, EventAppender events) {
            return arguments -> new TransactionTemplate(manager).execute(status -> events.append(changed("runner")));
        }
    }

    private static ConfigurableApplicationContext context;
    private static TestDatabase database;

    private final EventAppender events = context.getBean(EventAppender.class);
    private final Purchases purchases = context.getBean(Purchases.class);
    private final EntityManager entityManager =
            SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
    private final TransactionTemplate tx = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    private final long id = Objects.requireNonNull(purchases.save(new Purchase()).id);

    @BeforeAll
    static void start(TestDatabase testDatabase) {
        database = testDatabase;
        database.execute("create table purchase (id bigserial primary key, version bigint, note text)");
        context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off")
                .run();
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @Test
    void at_commit_appends_the_events_of_the_last_flush_after_that_flush() {
        try (var deferring = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off", "fanout.publish=at-commit", "fanout.schema=deferred")
                .run()) {
            JdbcTemplate jdbc = new JdbcTemplate(deferring.getBean(DataSource.class));
            String placed = "select count(*) from deferred.event where payload ->> 'purchaseId' is not null";
            new TransactionTemplate(deferring.getBean(JpaTransactionManager.class)).executeWithoutResult(status -> {
                Purchase purchase =
                        deferring.getBean(Purchases.class).findById(id).orElseThrow();
                purchase.note = "changed";
                purchase.onWrite = () -> {
                    deferring.publishEvent(new Placed(purchase));
                    assertThat(jdbc.queryForObject(placed, Long.class)).isZero();
                };
            });
            assertThat(database.number(placed)).isOne();
        }
    }

    @Test
    void an_application_runner_can_append() {
        assertThat(types("runner")).hasSize(1);
    }

    @Test
    void appendFor_works_where_the_version_does_not_change() {
        withPurchase(purchase -> {
            purchase.note = "changed";
            events.appendFor(purchase, changed(id));
            events.appendFor(purchase, changed(id));
        });
        withPurchase(unchanged -> events.appendFor(unchanged, changed(id)));
        withPurchase(purchase -> {
            purchases.delete(purchase);
            events.appendFor(purchase, Append.to("purchase", "" + id).deleted());
        });

        assertThat(types(id)).containsExactly("changed", "changed", "changed", "purchase.deleted");
    }

    @Test
    void a_new_transaction_is_refused_before_it_waits_for_the_row_of_a_suspended_one() {
        TransactionTemplate fresh = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        fresh.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        fresh.setTimeout(20);

        withPurchase(purchase -> {
            events.appendFor(purchase, changed(id));
            assertThatThrownBy(() -> fresh.execute(
                            status -> events.appendFor(purchases.findById(id).orElseThrow(), changed(id))))
                    .hasMessageContaining("append in the outer transaction");
            assertThatThrownBy(() -> fresh.executeWithoutResult(status -> {
                        purchases.findById(id).orElseThrow().note = "declined";
                        context.publishEvent(new Removed(id));
                    }))
                    .hasMessageContaining("append in the outer transaction");
        });

        assertThat(types(id)).containsExactly("changed");
    }

    @Test
    void appendFor_accepts_a_merged_entity_and_refuses_an_unsaved_entity() {
        Purchase detached = purchases.findById(id).orElseThrow();
        detached.note = "changed";

        tx.executeWithoutResult(status -> {
            purchases.save(detached);
            events.appendFor(detached, changed(id));
        });

        assertThat(types(id)).hasSize(1);
        assertThatThrownBy(() -> tx.execute(status -> events.appendFor(new Purchase(), changed(id))))
                .isInstanceOf(InvalidDataAccessApiUsageException.class)
                .hasMessageContaining("save it first");
    }

    @Test
    void a_stale_entity_appends_nothing() {
        List<Consumer<Purchase>> writes = List.of(
                unchanged -> events.appendFor(unchanged, changed(id)),
                purchase -> {
                    purchase.note = "changed";
                    events.append(changed(id));
                },
                purchase -> {
                    entityManager.remove(purchase);
                    events.appendFor(purchase, changed(id));
                });

        for (Consumer<Purchase> write : writes) {
            assertThatThrownBy(() -> withPurchase(purchase -> {
                        database.execute("update purchase set version = version + 1 where id = ?", id);
                        write.accept(purchase);
                    }))
                    .isInstanceOf(OptimisticLockingFailureException.class);
        }
        assertThat(types(id)).isEmpty();
    }

    @Test
    void an_unflushed_change_does_not_deadlock_with_a_flushed_change() {
        assertLoserGetsAVersionConflict(purchase -> {
            purchase.note = "second";
            events.append(changed(id));
        });
    }

    @Test
    void a_change_after_appendFor_does_not_deadlock_with_a_flushed_change() {
        assertLoserGetsAVersionConflict(purchase -> {
            events.appendFor(purchase, changed(id));
            purchase.note = "second";
        });
    }

    /** The first transaction holds the row lock, and appends when the second waits for it. */
    private void assertLoserGetsAVersionConflict(Consumer<Purchase> second) {
        CompletableFuture<Void> loser = tx.execute(status -> {
            purchases.findById(id).orElseThrow().note = "first";
            purchases.flush();
            CompletableFuture<Void> waiting = CompletableFuture.runAsync(() -> withPurchase(second));
            await().until(() -> database.number("select count(*) from pg_stat_activity where datname ="
                            + " current_database() and wait_event_type = 'Lock' and query like '%purchase%'")
                    == 1);
            events.append(changed(id));
            return waiting;
        });

        assertThat(loser)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withCauseInstanceOf(OptimisticLockingFailureException.class);
        assertThat(types(id)).hasSize(1);
    }

    @Test
    void flush_mode_commit_turns_the_automatic_flush_off() {
        withPurchase(purchase -> {
            entityManager.setFlushMode(FlushModeType.COMMIT);
            purchase.note = "changed";
            events.append(changed(id));

            assertThat(purchase.version).isZero();
        });
    }

    @Test
    void a_lifecycle_callback_can_append() {
        Purchase purchase = new Purchase();
        purchase.onWrite = () -> events.append(changed(String.valueOf(purchase.id)));

        tx.executeWithoutResult(status -> purchases.save(purchase).note = "changed");

        assertThat(types(String.valueOf(purchase.id))).hasSize(2);
        assertThat(purchase.version).isOne();
    }

    @Test
    void domain_events_join_the_transaction_of_the_repository() {
        Purchase purchase = new Purchase();
        purchase.register(new Placed(purchase));
        purchases.save(purchase);
        purchase.register(new Removed(purchase.id));
        purchases.delete(purchase);

        assertThat(types(String.valueOf(purchase.id))).containsExactly("purchase.placed", "purchase.removed");
    }

    @Test
    void domain_events_are_collected() {
        Purchase purchase = new Purchase();
        purchase.register(new Placed(purchase));
        try (var committed = CommittedAppends.collect()) {
            purchases.save(purchase);

            assertThat(committed.list())
                    .extracting(append -> append.entity().id())
                    .containsExactly(String.valueOf(purchase.id));
        }
    }

    @Test
    void an_error_that_a_callback_of_the_last_flush_catches_leaves_nothing_collected() {
        JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
        try (var committed = CommittedAppends.collect()) {
            withPurchase(purchase -> {
                context.publishEvent(new Placed(purchase));
                purchase.note = "changed";
                purchase.onWrite =
                        () -> assertThatThrownBy(() -> jdbc.update("insert into purchase (id) values (?)", id))
                                .isInstanceOf(DuplicateKeyException.class);
            });

            assertThat(types(id)).isEmpty();
            assertThat(committed.list()).isEmpty();
        }
    }

    @Test
    void a_domain_event_that_copied_a_null_id_rolls_the_save_back() {
        Purchase purchase = new Purchase();
        purchase.register(new Removed(purchase.id));
        long before = purchases.count();

        assertThatThrownBy(() -> purchases.save(purchase)).hasMessageContaining("A generated id is null");
        assertThat(purchases.count()).isEqualTo(before);
    }

    @Test
    void a_caught_failure_of_a_published_event_rolls_the_transaction_back() {
        assertThatThrownBy(() ->
                        withPurchase(purchase -> assertThatThrownBy(() -> context.publishEvent(new Removed(null)))
                                .isInstanceOf(InvalidDataAccessApiUsageException.class)))
                .isInstanceOf(UnexpectedRollbackException.class);
    }

    @Test
    void the_timeout_ends_the_wait_for_the_entity_lock() throws SQLException {
        tx.execute(status -> events.append(changed(id)));
        try (Connection blocker = database.connect()) {
            blocker.setAutoCommit(false);
            blocker.createStatement().execute("select from fanout.entity for update");
            tx.setTimeout(2);

            assertThatThrownBy(() -> tx.execute(status -> events.append(changed(id))))
                    .isInstanceOf(QueryTimeoutException.class);
        }
    }

    @Test
    void an_append_is_refused_in_a_read_only_transaction_and_after_the_commit() {
        assertThatThrownBy(() -> tx.executeWithoutResult(status ->
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCommit() {
                                events.append(changed(id));
                            }
                        })))
                .hasMessageContaining("no active transaction");

        tx.setReadOnly(true);
        assertThatThrownBy(() -> tx.execute(status -> events.append(changed(id))))
                .hasMessageContaining("Remove readOnly");
    }

    private void withPurchase(Consumer<Purchase> work) {
        tx.executeWithoutResult(status -> work.accept(purchases.findById(id).orElseThrow()));
    }

    private static Append changed(Object id) {
        return Append.to("purchase", id.toString()).event("changed", Map.of());
    }

    private static List<String> types(Object id) {
        return database.column(
                "select e.type from fanout.event e join fanout.entity n on n.no = e.entity_no"
                        + " where n.id = ? order by e.version",
                id.toString());
    }
}
