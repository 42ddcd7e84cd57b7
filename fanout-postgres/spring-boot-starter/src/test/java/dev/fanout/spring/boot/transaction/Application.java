// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.SpringAppender;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.PlatformTransactionManager;

/** A Boot application with one transactional projection, whose code the test sets. */
final class Application implements AutoCloseable {

    static final String CHILD = "view";
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final List<String> WRITERS = List.of("client", "jooq", "service", "template");

    @FunctionalInterface
    interface Handler {
        void handle(Event event) throws Exception;
    }

    @EnableAutoConfiguration
    static class Root {}

    volatile Handler handler;
    volatile Runnable reset = () -> {};
    final List<Throwable> failures = new CopyOnWriteArrayList<>();
    final List<String> fenced = new CopyOnWriteArrayList<>();
    final ConfigurableApplicationContext context;
    final Fanout<Connection> fanout;
    final JdbcTemplate jdbc;
    final Services services;
    private final SpringAppender springAppender;
    private final boolean jpa;
    private final CountDownLatch constructed = new CountDownLatch(1);

    Application(DataSource dataSource, boolean jpa, Duration lease) {
        this(dataSource, jpa, lease, (app, id) -> {});
    }

    /** The initial handler gets the id of each event's entity, also for events that were stored before the start. */
    Application(DataSource dataSource, boolean jpa, Duration lease, BiConsumer<Application, String> initialHandler) {
        this(
                dataSource,
                jpa,
                lease,
                child -> child,
                (app, event) -> initialHandler.accept(app, event.entity().id()));
    }

    @SuppressWarnings("unchecked")
    Application(
            DataSource dataSource,
            boolean jpa,
            Duration lease,
            UnaryOperator<ChildSpec<Connection>> options,
            BiConsumer<Application, Event> initialHandler) {
        this.jpa = jpa;
        Settings settings = Settings.defaults()
                .leaseLength(lease)
                .heartbeatInterval(lease.dividedBy(5))
                .retryBackoff(Duration.ofMillis(10))
                .undecidedFor(Duration.ofSeconds(3))
                .attempts(3);
        FanoutCustomizer declarations = builder -> builder.settings(settings).listener(new Listener()).stream(
                        "orders", stream -> stream.entities("order").partitions(1))
                .stream("audit", stream -> stream.entities("audit").partitions(1))
                .child(CHILD, child -> options.apply(child.of("orders").transactional(new View())));
        context = new SpringApplicationBuilder(Root.class, Services.class)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .properties("spring.main.banner-mode=off", "spring.autoconfigure.exclude=" + unneeded(jpa))
                .initializers((GenericApplicationContext beans) -> {
                    beans.registerBean("dataSource", DataSource.class, () -> dataSource);
                    beans.registerBean(FanoutCustomizer.class, () -> declarations);
                })
                .run();
        fanout = context.getBean(Fanout.class);
        jdbc = context.getBean(JdbcTemplate.class);
        services = context.getBean(Services.class);
        springAppender = SpringAppender.of(fanout, dataSource, context.getBean(PlatformTransactionManager.class));
        // jOOQ's first statement loads classes for longer than a short lease lets a transaction idle.
        context.getBean(DSLContext.class).fetch("select ?", 1);
        handler = event -> initialHandler.accept(this, event);
        constructed.countDown();
        fanout.start();
    }

    private static String unneeded(boolean jpa) {
        String needed = "Fanout.*|Aop|DataSource|DataSourceTransactionManager|JdbcTemplate|JdbcClient|Jooq|Transaction"
                + (jpa ? "|HibernateJpa|DataJpaRepositories" : "");
        return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(".*\\.(" + needed + ")AutoConfiguration"))
                .collect(Collectors.joining(","));
    }

    static void createTables(TestDatabase database) {
        database.execute("create table if not exists effect (id text, writer text)");
        database.execute("create table if not exists account (id text primary key, balance int check (balance >= 0))");
    }

    /** Appends one event for each id in one transaction, so that the events are delivered as one batch. */
    List<Appended> append(String... ids) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(
                tx,
                Arrays.stream(ids)
                        .map(id -> Append.to("order", id).eventJson("placed", "{}"))
                        .toList()));
    }

    void write(String id, String writer) {
        jdbc.update("insert into effect values (?, ?)", id, writer);
    }

    /** Writes through every supported API. No write is idempotent. */
    void writeEverywhere(String id) {
        write(id, "template");
        context.getBean(JdbcClient.class)
                .sql("insert into effect values (?, 'client')")
                .param(id)
                .update();
        context.getBean(DSLContext.class).execute("insert into effect values (?, 'jooq')", id);
        services.required(() -> write(id, "service"));
        Append audit = Append.to("audit", id).eventJson("seen", "{}");
        context.getBean(EventAppender.class).append(audit);
        springAppender.append(audit);
        if (jpa) {
            deposit(id, 1);
        }
    }

    Account deposit(String id, int amount) {
        Accounts accounts = context.getBean(Accounts.class);
        Account account = accounts.findById(id).orElseGet(() -> accounts.save(new Account(id, 0)));
        account.add(amount);
        return account;
    }

    long auditVersion(String id) throws Exception {
        return fanout.inTransaction(tx -> fanout.find(tx, "audit", id))
                .map(entity -> entity.version())
                .orElse(0L);
    }

    @Override
    public void close() {
        context.close();
    }

    private final class View implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            if (constructed.getCount() > 0) {
                return Outcome.retry(Duration.ofMillis(100));
            }
            handler.handle(event);
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) {
            reset.run();
        }
    }

    private final class Listener implements FanoutListener {

        @Override
        public void failed(String child, int partition, int attempts, Throwable cause, Duration pause) {
            failures.add(cause);
        }

        @Override
        public void fenced(String resource) {
            fenced.add(resource);
        }
    }
}
