// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.spring.boot.EventAppender;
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
import java.sql.SQLException;
import java.time.DateTimeException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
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

    /** What the handler of the price 2 does first. */
    private static final AtomicReference<Consumer<EntityManager>> SECOND_PRICE = new AtomicReference<>();

    /** What the handler of an order does first. */
    private static final AtomicReference<BiConsumer<Placed, EntityManager>> ORDER = new AtomicReference<>();

    @FanoutEvent(type = "product.priced", entity = "product", id = "id")
    record Priced(String id, int cents) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "tenant")
    record Placed(String id, String tenant) {
        Placed(String id) {
            this(id, EntityRef.DEFAULT_TENANT);
        }
    }

    @FanoutEvent(type = "line.added", entity = "line", id = "id")
    record Line(String id, String order) {}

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
        @FanoutHandler(value = HANDLER, concurrency = "${threads:1}", noRetryOn = IllegalArgumentException.class)
        public void on(Priced price) {
            if (price.cents() == 2) {
                SECOND_PRICE.get().accept(entities);
            }
            save(price.id(), price.cents());
        }

        @Transactional
        @FanoutHandler(value = HANDLER, concurrency = "${threads:1}", noRetryOn = IllegalArgumentException.class)
        public void on(Placed order) {
            ORDER.get().accept(order, entities);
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

    static class Orders {
        private final EntityManager entities;

        Orders(EntityManager entities) {
            this.entities = entities;
        }

        @Transactional
        @FanoutHandler("orders")
        public void on(Placed order) {
            String table = order.id().equals("o1") ? "mistyped" : "moved";
            entities.createNativeQuery("insert into " + table + " values (1)").executeUpdate();
        }
    }

    /** A line has a foreign key to its order. */
    static class Lines {
        private final EntityManager entities;
        private volatile boolean insertsMissingOrder;

        Lines(EntityManager entities) {
            this.entities = entities;
        }

        @Transactional
        @FanoutHandler(value = "lines", stream = "sales")
        public void on(Placed order) {
            run("insert into head values (?, true) on conflict (id) do update set placed = true", order.id());
        }

        @Transactional
        @FanoutHandler(value = "lines", stream = "sales")
        public void on(Line line) {
            if (insertsMissingOrder) {
                run("insert into head values (?, false) on conflict do nothing", line.order());
            }
            run("insert into line values (?)", line.order());
        }

        public void insertMissingOrders() {
            insertsMissingOrder = true;
        }

        private void run(String sql, String id) {
            entities.createNativeQuery(sql).setParameter(1, id).executeUpdate();
        }
    }

    static class StrictLines extends Lines {
        StrictLines(EntityManager entities) {
            super(entities);
        }

        @Override
        @Transactional
        @FanoutHandler(value = "lines", stream = "sales", strictOrder = true)
        public void on(Placed order) {
            super.on(order);
        }

        @Override
        @Transactional
        @FanoutHandler(value = "lines", stream = "sales", strictOrder = true)
        public void on(Line line) {
            super.on(line);
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final LocalContainerEntityManagerFactoryBean hibernate = new LocalContainerEntityManagerFactoryBean();

    JoinedJpaHandlerTest(TestDatabase database) {
        SECOND_PRICE.set(entities -> {});
        ORDER.set((order, entities) -> {});
        database.reset();
        database.execute(
                "drop table if exists amount, moved, line, head; create table amount (id text primary key, cents int)");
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
    void an_order_waits_for_a_price_that_violates_a_constraint() {
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            database.execute("alter table amount add constraint cheap check (cents < 2)");
            sell(context, 1, 2);
            await().atMost(Applications.TIMEOUT)
                    .until(() -> fanout.inspect().problems(fanout.status()).stream()
                            .anyMatch(problem -> problem.remedy().contains("product p --event-version 2")));
            database.execute("alter table amount drop constraint cheap");
            assertRight(fanout, 3);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"foreignKey", "parked"})
    void an_order_passes_a_price_that_does_not_hold_the_partition(String fault) {
        SECOND_PRICE.set(entities -> {
            throw fault.equals("parked")
                    ? new IllegalArgumentException("a bug")
                    : new IllegalStateException(new SQLException("no parent", "23503"));
        });
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            sell(context, 1, 2);
            await().atMost(Applications.TIMEOUT)
                    .until(() -> database.column(WRONG_ORDERS).equals(List.of("o2")));
            SECOND_PRICE.set(entities -> {});
            await().atMost(Applications.TIMEOUT).until(() -> {
                fanout.children().requeue(HANDLER);
                return database.number("select cents from amount where id = 'p'") == 2;
            });

            assertThat(fanout.status().problems())
                    .extracting(Status.Problem::kind)
                    .containsExactly("order_broken");
        });
    }

    @Test
    void a_price_that_holds_the_partition_can_be_given_up() {
        SECOND_PRICE.set(
                entities -> entities.createNativeQuery("select * from mistyped").getResultList());
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            sell(context, 1, 3);
            awaitProblem(fanout, "product/p version 2");
            assertThat(database.number("select count(*) from amount")).isEqualTo(2);

            fanout.children().discardEvent(HANDLER, EntityRef.of("product", "p"), 2, Applications.TIMEOUT);
            await().atMost(Applications.TIMEOUT).until(() -> database.number("select count(*) from amount") == 4);
        });
    }

    @Test
    void handlers_with_concurrency_or_of_one_entity_type_are_not_held() {
        SECOND_PRICE.set(
                entities -> entities.createNativeQuery("select * from mistyped").getResultList());
        database.execute("create table moved (n int)");
        application()
                .withPropertyValues("threads=2")
                .withBean(
                        Orders.class,
                        () -> new Orders(SharedEntityManagerCreator.createSharedEntityManager(hibernate.getObject())))
                .run(context -> {
                    sell(context, 1, 3);

                    await().atMost(Applications.TIMEOUT)
                            .until(() -> database.number("select count(*) from amount where id like 'o%'") == 3
                                    && database.number("select count(*) from moved") == 2);
                    assertThat(Applications.engine(context).status().problems()).isEmpty();
                });
    }

    @Test
    void a_line_that_fails_on_its_foreign_key_succeeds_once_its_order_has_passed_it() {
        withLines(Lines.class, Lines::new).run(context -> {
            commit(context, List.of(new Line("l1", "o1"), new Priced("p", 1), new Placed("o1")));

            Drained.await(Applications.engine(context), Applications.TIMEOUT);
            assertThat(database.column("select head from line")).containsExactly("o1");
        });
    }

    @Test
    void a_line_that_precedes_its_order_at_the_commit_holds_a_strict_child_until_the_handler_inserts_the_order() {
        withLines(StrictLines.class, StrictLines::new)
                .withPropertyValues("fanout.publish=at-commit")
                .run(context -> {
                    Fanout<?> fanout = Applications.engine(context);
                    commit(context, List.of(new Priced("p", 1)));
                    transaction(context).executeWithoutResult(status -> {
                        context.publishEvent(new Placed("o1"));
                        context.getBean(EventAppender.class)
                                .append(Append.to("line", "l1").event("line.added", new Line("l1", "o1")));
                    });
                    await().atMost(Applications.TIMEOUT)
                            .untilAsserted(() -> assertThat(fanout.inspect()
                                            .problems(fanout.status())
                                            .toString())
                                    .contains("foreign key"));

                    context.getBean(Lines.class).insertMissingOrders();
                    Drained.await(fanout, Applications.TIMEOUT);
                    assertThat(database.column("select l.head from line l join head h on h.id = l.head and h.placed"))
                            .containsExactly("o1");
                });
    }

    @Test
    void a_rebuild_keeps_the_order_between_tenants_and_their_shared_catalogue() {
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            for (int cents = 1; cents <= 12; cents++) {
                commit(context, List.of(new Priced("p", cents), new Placed("o" + cents, "tenant" + cents % 3)));
                Drained.await(fanout, Applications.TIMEOUT);
            }

            Applications.rebuild(context, HANDLER);
            assertRight(fanout, 13);
        });
    }

    @Test
    void a_rebuild_waits_out_an_error_page_that_looks_like_a_bug() {
        application().run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            commit(context, List.of(new Priced("p", 1)));
            commit(context, orders("n", 200));
            Drained.await(fanout, Applications.TIMEOUT);
            AtomicInteger calls = new AtomicInteger();
            ORDER.set((order, entities) -> {
                if (calls.incrementAndGet() > 20 && calls.get() < 26) {
                    // The handler's noRetryOn covers NumberFormatException.
                    throw new DateTimeException("an error page");
                }
            });

            assertThat(Applications.rebuild(context, HANDLER).state()).isEqualTo(Rebuild.State.DONE);
            assertThat(fanout.children().parked(HANDLER)).isEmpty();
            assertRight(fanout, 201);
        });
    }

    @Test
    void healthy_orders_pass_another_tenants_import_that_violates_a_constraint() {
        ORDER.set((order, entities) -> {
            if (order.id().startsWith("bad")) {
                entities.createNativeQuery("insert into amount values (null)").executeUpdate();
            }
        });
        application().run(context -> {
            commit(context, List.of(new Priced("p", 1)));
            commit(
                    context,
                    orders("bad", 1_000).stream()
                            .map(order -> new Placed(order.id(), "acme"))
                            .toList());
            for (Placed order : orders("n", 30)) {
                commit(context, List.of(new Placed(order.id(), "bolt")));
            }

            await().atMost(Applications.TIMEOUT).until(() -> database.number("select count(*) from amount") == 31);
        });
    }

    private static List<Placed> orders(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(n -> new Placed(prefix + n)).toList();
    }

    private <L extends Lines> ApplicationContextRunner withLines(Class<L> type, Function<EntityManager, L> handler) {
        database.execute(
                "create table head (id text primary key, placed bool); create table line (head text references head)");
        return application()
                .withPropertyValues(
                        "fanout.streams.sales.entities=product,order,line", "fanout.streams.order.entities=other")
                .withBean(
                        type,
                        () -> handler.apply(
                                SharedEntityManagerCreator.createSharedEntityManager(hibernate.getObject())));
    }

    private static void commit(ApplicationContext context, List<?> events) {
        transaction(context).executeWithoutResult(status -> events.forEach(context::publishEvent));
    }

    private static TransactionTemplate transaction(ApplicationContext context) {
        return new TransactionTemplate(context.getBean(JpaTransactionManager.class));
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
        for (int cents = fromCents; cents <= toCents; cents++) {
            commit(context, List.of(new Priced("p", cents)));
            commit(context, List.of(new Placed("o" + cents)));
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
