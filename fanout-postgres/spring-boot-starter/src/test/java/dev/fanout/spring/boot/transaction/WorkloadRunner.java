// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

/** Runs a handler's code over a backlog of numbered events, each time in a new application with empty tables. */
final class WorkloadRunner implements AutoCloseable {

    @FanoutEvent(type = "order.numbered", entity = "order", id = "n")
    record Numbered(int n) {}

    record Result(List<String> tables, List<String> calls, List<Integer> rollbacks, List<String> transactionState) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Listener {
        @Autowired
        Workload app;

        void run(Numbered event) {
            app.code.accept(app, event.n());
            app.write("handled " + event.n());
        }
    }

    static class PlainSpring extends Listener {
        @TransactionalEventListener
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Numbered event) {
            run(event);
        }
    }

    static class PerEvent extends Listener {
        @FanoutHandler(value = "handler", concurrency = "${threads}", noRetryOn = Workload.Rejected.class)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(Numbered event) {
            run(event);
        }
    }

    static class Shared extends Listener {
        @FanoutHandler(value = "handler", concurrency = "${threads}", noRetryOn = Workload.Rejected.class)
        @Transactional
        void on(Numbered event) {
            run(event);
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final LocalContainerEntityManagerFactoryBean hibernate = new LocalContainerEntityManagerFactoryBean();
    private boolean backlogLeft;

    WorkloadRunner(TestDatabase database) {
        this.database = database;
        Application.createTables(database);
        database.execute("create table written (what text); create table outside (what text);"
                + " create table started (at timestamptz, pid int)");
        database.execute(Ledger.TABLE);
        pool = database.pool(20);
        hibernate.setDataSource(pool);
        hibernate.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        hibernate.setPackagesToScan(Account.class.getPackageName());
        hibernate.afterPropertiesSet();
    }

    EntityManagerFactory factory() {
        return hibernate.getObject();
    }

    ApplicationContextRunner application(
            Class<?> listener, int threads, boolean jpa, BiConsumer<Workload, Integer> code) {
        EntityManagerFactory factory = hibernate.getObject();
        PlatformTransactionManager manager =
                jpa ? new JpaTransactionManager(factory) : new JdbcTransactionManager(pool);
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        ApplicationContextRunner plain = new ApplicationContextRunner()
                .withBean(DataSource.class, () -> pool, bean -> bean.setDestroyMethodName(""))
                .withBean(PlatformTransactionManager.class, () -> manager, bean -> bean.setPrimary(true))
                .withBean(Workload.class, () -> new Workload(new JdbcTemplate(pool), entities, manager, code))
                .withUserConfiguration(Transactions.class, listener);
        return listener == PlainSpring.class
                ? plain
                : plain.withConfiguration(AutoConfigurations.of(
                                FanoutAutoConfiguration.class, FanoutAppenderAutoConfiguration.class,
                                FanoutTransactionAutoConfiguration.class, FanoutHandlersAutoConfiguration.class))
                        .withPropertyValues(
                                "threads=" + threads,
                                "fanout.streams.orders.entities=order",
                                "fanout.streams.orders.partitions=1");
    }

    Result run(ApplicationContextRunner application, int events) {
        database.execute(
                "delete from written; delete from outside; delete from account; insert into account values ('total', 0)");
        if (backlogLeft) {
            database.execute("drop schema if exists fanout cascade");
        }
        backlogLeft = true;
        List<Workload> started = new ArrayList<>();
        application.run(context -> {
            Workload app = context.getBean(Workload.class);
            started.add(app);
            List<Numbered> backlog =
                    IntStream.range(0, events).mapToObj(Numbered::new).toList();
            if (context.getBeanNamesForType(Fanout.class).length == 0) {
                app.within(Propagation.REQUIRED, () -> backlog.forEach(context::publishEvent));
            } else {
                deliver(context, backlog);
                FollowUps.awaitHandled(database);
            }
            app.awaitRequests();
        });
        backlogLeft = false;
        Workload app = started.get(0);
        app.calls.addAll(database.column("select what from outside"));
        return new Result(
                database.column(
                        "select what from written union all select id || ' = ' || balance from account order by 1"),
                app.calls.stream().sorted().toList(),
                app.rollbacks.stream().sorted().toList(),
                app.transactionState.stream().sorted().toList());
    }

    /** Uses new entities, because an earlier run may have parked an event. */
    static void deliver(ApplicationContext context, List<Numbered> backlog) throws Exception {
        @SuppressWarnings("unchecked")
        Fanout<Connection> fanout = context.getBean(Fanout.class);
        List<Append> appends = backlog.stream()
                .map(event -> Append.to("order", UUID.randomUUID().toString()).event("order.numbered", event))
                .toList();
        long deadline = System.nanoTime() + Application.TIMEOUT.toNanos();
        for (Appended event : fanout.inTransaction(tx -> fanout.append(tx, appends))) {
            fanout.awaitApplied(event, Duration.ofNanos(Math.max(1, deadline - System.nanoTime())));
            assertThat(deadline - System.nanoTime())
                    .as("the time left for the backlog")
                    .isPositive();
        }
    }

    @Override
    public void close() {
        hibernate.destroy();
        pool.close();
    }
}
