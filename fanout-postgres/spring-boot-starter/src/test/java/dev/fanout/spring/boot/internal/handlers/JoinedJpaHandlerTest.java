// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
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
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A transactional handler on JPA values each order at its product's price of the moment, with the starter's defaults. */
@FanoutTest
@Tag("long")
class JoinedJpaHandlerTest {

    private static final String HANDLER = "values";
    private static final String WRONG_ORDERS =
            "select id from amount where id like 'o%' and id <> 'o' || cents order by 1";

    @FanoutEvent(type = "product.priced", entity = "product", id = "id")
    record Priced(String id, int cents) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @Entity(name = "amount")
    static class Amount {
        @Id
        String id;

        int cents;
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Values {
        private final EntityManager entities;

        Values(EntityManager entities) {
            this.entities = entities;
        }

        @Transactional
        @FanoutHandler(HANDLER)
        public void on(Priced price) {
            save(price.id(), price.cents());
        }

        @Transactional
        @FanoutHandler(HANDLER)
        public void on(Placed order) {
            save(order.id(), entities.find(Amount.class, "p").cents);
        }

        @OnReset(HANDLER)
        public void reset() {
            entities.createQuery("delete from amount").executeUpdate();
        }

        private void save(String id, int cents) {
            Amount amount = new Amount();
            amount.id = id;
            amount.cents = cents;
            entities.merge(amount);
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final LocalContainerEntityManagerFactoryBean hibernate = new LocalContainerEntityManagerFactoryBean();

    JoinedJpaHandlerTest(TestDatabase database) {
        database.reset();
        database.execute("drop table if exists amount, moved; create table amount (id text primary key, cents int)");
        this.database = database;
        this.pool = database.pool(8);
        hibernate.setDataSource(pool);
        hibernate.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        hibernate.setManagedTypes(PersistenceManagedTypes.of(Amount.class.getName()));
        hibernate.afterPropertiesSet();
    }

    @AfterEach
    void close() {
        hibernate.destroy();
        pool.close();
    }

    @Test
    void a_migration_changes_no_result_live_or_in_a_rebuild() {
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            database.execute("alter table amount rename to moved");
            sell(context, 1, 10);
            awaitProblem(fanout, "product/p version 1");
            database.execute("alter table moved rename to amount");
            assertRight(fanout, 11);

            database.execute("alter table amount rename cents to pennies");
            fanout.rebuilds().start(HANDLER);
            awaitProblem(fanout, "the rebuild of values is failing: default/product/p version 1");
            database.execute("alter table amount rename pennies to cents");
            fanout.rebuilds().await(HANDLER, Applications.TIMEOUT, progress -> {});
            assertRight(fanout, 11);
        });
    }

    @Test
    void an_order_passes_a_price_that_violates_a_constraint_and_leaves_a_warning() {
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            database.execute("alter table amount add constraint cheap check (cents < 2)");
            sell(context, 1, 2);
            await().atMost(Applications.TIMEOUT)
                    .until(() -> database.column(WRONG_ORDERS).equals(List.of("o2")));
            database.execute("alter table amount drop constraint cheap");
            Drained.await(fanout, Applications.TIMEOUT);
            assertThat(fanout.status().problems())
                    .extracting(Status.Problem::kind)
                    .containsExactly("order_broken");

            Applications.rebuild(context, HANDLER);
            assertRight(fanout, 3);
        });
    }

    private void assertRight(Fanout<?> fanout, int rows) {
        Drained.await(fanout, Applications.TIMEOUT);
        assertThat(database.number("select count(*) from amount")).isEqualTo(rows);
        assertThat(database.column(WRONG_ORDERS)).isEmpty();
        assertThat(fanout.status().problems()).isEmpty();
    }

    private static void awaitProblem(Fanout<?> fanout, String summary) {
        await().atMost(Applications.TIMEOUT)
                .until(() -> fanout.inspect().problems(fanout.status()).stream()
                        .anyMatch(problem -> problem.summary().contains(summary)
                                && problem.cause().contains("does not exist")));
    }

    private static void sell(ApplicationContext context, int fromCents, int toCents) {
        TransactionTemplate transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
        for (int cents = fromCents; cents <= toCents; cents++) {
            for (Object event : List.of(new Priced("p", cents), new Placed("o" + cents))) {
                transaction.executeWithoutResult(status -> context.publishEvent(event));
            }
        }
    }

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(JpaTransactionManager.class, () -> new JpaTransactionManager(hibernate.getObject()))
                .withBean(
                        Values.class,
                        () -> new Values(SharedEntityManagerCreator.createSharedEntityManager(hibernate.getObject())))
                .withPropertyValues("fanout.streams.order.history=all")
                .withUserConfiguration(Transactions.class);
    }
}
