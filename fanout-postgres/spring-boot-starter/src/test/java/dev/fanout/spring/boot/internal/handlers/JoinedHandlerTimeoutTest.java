// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Locks the price table of a joining handler for longer than its timeout. The lock allows reads. */
@FanoutTest
@Tag("long")
class JoinedHandlerTimeoutTest {

    /** When the handler writes. The starter flushes after each event, and Hibernate flushes again at the commit. */
    enum Change {
        IN_METHOD,
        BEFORE_COMMIT
    }

    @FanoutEvent(type = "product.priced", entity = "product", id = "id")
    record Priced(String id, int cents) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id) {}

    @Entity(name = "price")
    static class Price {
        @Id
        String id;

        int cents;
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Values {
        private final IntConsumer prices;
        private final IntConsumer orders;

        Values(IntConsumer prices, IntConsumer orders) {
            this.prices = prices;
            this.orders = orders;
        }

        @Transactional
        @FanoutHandler(value = "values", timeout = "1s")
        public void on(Priced price) {
            prices.accept(price.cents());
        }

        @Transactional
        @FanoutHandler("values")
        public void on(Placed order) {
            orders.accept(order.id());
        }
    }

    private final AtomicInteger firstPriceCalls = new AtomicInteger();
    private final TestDatabase database;
    private final HikariDataSource pool;

    JoinedHandlerTimeoutTest(TestDatabase database) {
        database.reset();
        database.execute("""
                drop table if exists price, valued;
                create table price (id text primary key, cents int);
                create table valued (id int primary key, cents int);
                insert into price values ('p', 0)""");
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void a_blocked_statement_of_a_jdbc_template_changes_no_result() {
        JdbcTemplate jdbc = new JdbcTemplate(pool);

        assertLockChangesNoResult(
                new DataSourceTransactionManager(pool),
                cents -> jdbc.update("update price set cents = ?", cents),
                id -> jdbc.update("insert into valued select ?, cents from price", id));
    }

    @ParameterizedTest
    @EnumSource
    void a_blocked_flush_of_jpa_changes_no_result(Change change) {
        var hibernate = new LocalContainerEntityManagerFactoryBean();
        hibernate.setDataSource(pool);
        hibernate.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        hibernate.setManagedTypes(PersistenceManagedTypes.of(Price.class.getName()));
        hibernate.afterPropertiesSet();
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(hibernate.getObject());
        IntConsumer setPrice = cents -> entities.find(Price.class, "p").cents = cents;
        IntConsumer value = id -> entities.createNativeQuery("insert into valued select ?, cents from price")
                .setParameter(1, id)
                .executeUpdate();
        try {
            assertLockChangesNoResult(
                    new JpaTransactionManager(hibernate.getObject()),
                    change == Change.IN_METHOD ? setPrice : beforeCommit(setPrice),
                    change == Change.IN_METHOD ? value : beforeCommit(value));
        } finally {
            hibernate.destroy();
        }
    }

    private static IntConsumer beforeCommit(IntConsumer change) {
        return cents -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                change.accept(cents);
            }
        });
    }

    private void assertLockChangesNoResult(PlatformTransactionManager manager, IntConsumer prices, IntConsumer orders) {
        IntConsumer counted = cents -> firstPriceCalls.addAndGet(cents == 1 ? 1 : 0);
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(PlatformTransactionManager.class, () -> manager)
                .withBean(Values.class, () -> new Values(counted.andThen(prices), orders))
                .withUserConfiguration(Transactions.class)
                .run(context -> {
                    try (Connection migration = database.connect();
                            Statement statement = migration.createStatement()) {
                        migration.setAutoCommit(false);
                        statement.execute("lock table price in share mode");
                        for (int cents = 1; cents <= 3; cents++) {
                            List<Object> sale = List.of(new Priced("p", cents), new Placed(cents));
                            new TransactionTemplate(manager)
                                    .executeWithoutResult(status -> sale.forEach(context::publishEvent));
                        }
                        await().atMost(TIMEOUT).until(() -> firstPriceCalls.get() > 4 || !rows().isEmpty());
                        assertThat(rows()).as("orders that passed their price").isEmpty();
                        migration.rollback();
                    }

                    Fanout<?> fanout = Applications.engine(context);
                    Drained.await(fanout, TIMEOUT);
                    assertThat(rows()).containsExactly("1=1", "2=2", "3=3");
                    assertThat(fanout.status().problems()).isEmpty();
                });
    }

    private List<String> rows() {
        return database.column("select id || '=' || cents from valued order by id");
    }
}
