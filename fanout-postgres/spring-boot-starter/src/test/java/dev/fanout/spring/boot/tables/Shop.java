// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Children;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs replicas of a shop whose handler {@code revenue} keeps the tables {@code sale} and {@code revenue}. */
final class Shop implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @FanoutEvent(type = "sale.made", entity = "sale", id = "id")
    record Sold(String id) {}

    @FanoutEvent(type = "sale.deleted", entity = "sale", id = "id", deleted = true)
    record Erased(String id) {}

    /** The handler's code, which all replicas share. A test changes it as a release would. */
    static final class Model {
        final JdbcTemplate jdbc;
        volatile int price = 1;
        volatile Consumer<Event> first = event -> {};

        Model(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        void apply(Event event) {
            first.accept(event);
            int cents = price; // the test may change it during this call
            jdbc.update("insert into sale values (?, ?)", event.entity().id(), cents);
            jdbc.update(
                    "insert into revenue values ('all', ?) on conflict on constraint one_total"
                            + " do update set cents = revenue.cents + excluded.cents",
                    cents);
        }

        void onReplay(Runnable action) {
            first = event -> {
                if (event.replayed()) {
                    action.run();
                }
            };
        }
    }

    static class Revenue {
        private final Model model;

        Revenue(Model model) {
            this.model = model;
        }

        @Transactional
        @FanoutHandler(
                value = "revenue",
                tables = "${tables:sale, revenue}",
                concurrency = "${threads:}",
                noRetryOn = IllegalArgumentException.class)
        public void on(Sold sale, Event event) {
            model.apply(event);
        }

        @Transactional
        @FanoutHandler("revenue")
        public void on(Erased sale) {
            model.jdbc.update("delete from sale where id = ?", sale.id());
        }
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    final Model model;
    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<AnnotationConfigApplicationContext> replicas = new ArrayList<>();
    private final AtomicInteger sales = new AtomicInteger();

    Shop(TestDatabase database) {
        this(database, emptied(database).pool(20));
    }

    /** Uses the existing tables. Closing the shop also closes the pool. */
    Shop(TestDatabase database, HikariDataSource pool) {
        this.database = database;
        this.pool = pool;
        this.model = new Model(new JdbcTemplate(pool));
    }

    private static TestDatabase emptied(TestDatabase database) {
        database.reset();
        copies(database).forEach(schema -> database.execute("drop schema " + schema + " cascade"));
        database.execute("create table sale (id text primary key, cents int)");
        database.execute("create table revenue (name text constraint one_total primary key, cents bigint)");
        return database;
    }

    static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(30));
    }

    Shop start(String... properties) {
        return start(List.of(Revenue.class), properties);
    }

    Shop start(List<Class<?>> beans, String... properties) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        TestPropertyValues.of(
                        "fanout.lease-length=3s", "fanout.heartbeat-interval=300ms", "fanout.reconcile-interval=200ms")
                .and(properties)
                .applyTo(context);
        context.registerBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""));
        if (!context.getEnvironment().containsProperty("jpa")) {
            context.registerBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool));
        }
        context.registerBean(Model.class, () -> model);
        context.register(Transactions.class);
        beans.forEach(context::register);
        context.register(Configurations.getClasses(AutoConfigurations.of(
                FanoutAutoConfiguration.class,
                FanoutAppenderAutoConfiguration.class,
                FanoutHandlersAutoConfiguration.class,
                FanoutTransactionAutoConfiguration.class)));
        context.refresh();
        replicas.add(context);
        return this;
    }

    void stopOldest() {
        replicas.remove(0).close();
    }

    /** Returns a bean of the newest replica. */
    <B> B bean(Class<B> type) {
        return replicas.get(replicas.size() - 1).getBean(type);
    }

    <B> List<B> beanOfEachReplica(Class<B> type) {
        return replicas.stream().map(replica -> replica.getBean(type)).toList();
    }

    Fanout<?> fanout() {
        return bean(Fanout.class);
    }

    Rebuilds<?> rebuilds() {
        return fanout().rebuilds();
    }

    /** Publishes sales, whose ids count from 1. */
    void publish(int count) {
        var context = replicas.get(replicas.size() - 1);
        new TransactionTemplate(bean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> IntStream.range(0, count)
                        .forEach(each -> context.publishEvent(new Sold("" + sales.incrementAndGet()))));
    }

    /** Publishes a second event for each of the first sales. */
    void publishAgain(int count) {
        var context = replicas.get(replicas.size() - 1);
        new TransactionTemplate(bean(PlatformTransactionManager.class))
                .executeWithoutResult(
                        _ -> IntStream.rangeClosed(1, count).forEach(id -> context.publishEvent(new Sold("" + id))));
    }

    /** Publishes sales, and waits until they are applied. */
    void sell(int count) {
        publish(count);
        awaitSales();
    }

    void awaitSales() {
        eventually().until(() -> database.number("select count(*) from sale where id = ?", "" + sales.get()) == 1);
    }

    int sales() {
        return sales.get();
    }

    long total() {
        return database.number("select coalesce(sum(cents), 0) from revenue");
    }

    Rebuild report() {
        return rebuilds().latest("revenue").orElseThrow();
    }

    Children.Child child() {
        return fanout().children().list().stream()
                .filter(child -> child.name().equals("revenue"))
                .findAny()
                .orElseThrow();
    }

    List<Problem> problems() {
        return fanout().inspect().problems(fanout().status());
    }

    /** Starts a rebuild once a new handler has received its history. */
    void startRebuild(Option... options) {
        eventually()
                .until(() -> rebuilds()
                        .latest("revenue")
                        .filter(last -> !last.state().isOver())
                        .isEmpty());
        rebuilds().start("revenue", options);
    }

    Rebuild rebuild(Option... options) {
        startRebuild(options);
        return awaitState(State.DONE);
    }

    /** Starts a rebuild that fills its copies and then waits for a forced switch, because of 1,000 foreign rows. */
    void startBlockedRebuild() {
        database.execute("insert into sale select 'foreign-' || n, 0 from generate_series(1, 1000) n");
        startRebuild();
        eventually().until(() -> !report().tables().isEmpty());
    }

    Rebuild forceSwitch() {
        assertThat(rebuilds().forceSwitch("revenue")).isTrue();
        return awaitState(State.DONE);
    }

    void cancel() {
        assertThat(rebuilds().cancel("revenue")).isTrue();
        awaitState(State.CANCELLED);
    }

    Rebuild awaitState(State state) {
        return eventually().until(this::report, report -> report.state() == state);
    }

    void awaitCause(String words) {
        eventually().untilAsserted(() -> assertThat(report().cause().orElse("")).contains(words));
    }

    /** Returns the schemas of all copies. */
    List<String> copies() {
        return copies(database);
    }

    private static List<String> copies(TestDatabase database) {
        return database.column("select nspname from pg_namespace where nspname like 'fanout_copy%'");
    }

    @Override
    public void close() {
        while (!replicas.isEmpty()) {
            stopOldest();
        }
        pool.close();
    }
}
