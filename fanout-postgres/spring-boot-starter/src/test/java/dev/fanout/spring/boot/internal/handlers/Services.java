// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts and stops applications with {@code @FanoutHandler} methods on one database, in any order. */
final class Services implements AutoCloseable {

    @FanoutEvent(type = "customer.changed", entity = "customer", id = "id")
    record Customer(String id) {}

    @FanoutEvent(type = "invoice.changed", entity = "invoice", id = "id")
    record Invoice(String id) {}

    @FanoutEvent(type = "order.changed", entity = "order", id = "id")
    record Order(String id) {}

    abstract static class Recorder {
        final Set<Object> received = ConcurrentHashMap.newKeySet();
        final String name;
        final List<Class<?>> takes;

        Recorder(String name, Class<?>... takes) {
            this.name = name;
            this.takes = List.of(takes);
        }
    }

    static class Confirm extends Recorder {
        Confirm() {
            super("confirm", Order.class);
        }

        @FanoutHandler("confirm")
        void on(Order event) {
            received.add(event);
        }
    }

    static class Greet extends Recorder {
        Greet() {
            super("greet", Customer.class);
        }

        @FanoutHandler("greet")
        void on(Customer event) {
            received.add(event);
        }
    }

    static class Audit extends Recorder {
        Audit() {
            super("audit", Customer.class, Order.class);
        }

        @FanoutHandler("audit")
        void on(Customer event) {
            received.add(event);
        }

        @FanoutHandler("audit")
        void on(Order event) {
            received.add(event);
        }
    }

    static class Ledger extends Recorder {
        Ledger() {
            super("ledger", Invoice.class, Order.class);
        }

        @FanoutHandler("ledger")
        void on(Invoice event) {
            received.add(event);
        }

        @FanoutHandler("ledger")
        void on(Order event) {
            received.add(event);
        }
    }

    static class OrderMail extends Recorder {
        OrderMail() {
            super("send-mail", Order.class);
        }

        @FanoutHandler("send-mail")
        void on(Order event) {
            received.add(event);
        }
    }

    static class OtherOrderMail extends Recorder {
        OtherOrderMail() {
            super("send-mail", Order.class);
        }

        @FanoutHandler("send-mail")
        void on(Order event) {
            received.add(event);
        }
    }

    static class WiderMail extends Recorder {
        WiderMail() {
            super("send-mail", Order.class, Customer.class);
        }

        @FanoutHandler("send-mail")
        void on(Order event) {
            received.add(event);
        }

        @FanoutHandler("send-mail")
        void on(Customer event) {
            received.add(event);
        }
    }

    static class InvoiceMail extends Recorder {
        InvoiceMail() {
            super("send-mail", Invoice.class);
        }

        @FanoutHandler("send-mail")
        void on(Invoice event) {
            received.add(event);
        }
    }

    static class RenamedMail extends Recorder {
        RenamedMail() {
            super("send-invoice", Invoice.class);
        }

        @FanoutHandler("send-invoice")
        void on(Invoice event) {
            received.add(event);
        }
    }

    record Service(String name, AnnotationConfigApplicationContext context) {

        Fanout<Connection> fanout() {
            return engine(context);
        }

        List<Recorder> handlers() {
            return List.copyOf(context.getBeansOfType(Recorder.class).values());
        }

        Set<Object> received(Class<? extends Recorder> handler) {
            return context.getBean(handler).received;
        }

        void publish(List<?> events) {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> events.forEach(context::publishEvent));
        }

        List<Problem> problems() {
            return fanout().inspect().problems(fanout().status());
        }
    }

    private record FirstLifecycle(Runnable action) implements SmartLifecycle {

        @Override
        public void start() {
            action.run();
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }

        @Override
        public int getPhase() {
            return Integer.MIN_VALUE;
        }
    }

    final List<Service> running = new ArrayList<>();
    private final HikariDataSource dataSource;

    Services(TestDatabase database) {
        database.reset();
        dataSource = database.pool(30);
    }

    /** Closing the services also closes this pool. */
    Services(HikariDataSource dataSource) {
        this.dataSource = dataSource;
    }

    static ConditionFactory eventually() {
        return await().atMost(Applications.TIMEOUT);
    }

    Service start(String name, List<Class<?>> handlers, String... properties) {
        return start(name, handlers, () -> {}, properties);
    }

    /** Runs {@code beforeJoining} when the process has stored its declarations, and has yet to start its node. */
    Service start(String name, List<Class<?>> handlers, Runnable beforeJoining, String... properties) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        TestPropertyValues.of(
                        "spring.application.name=" + name,
                        "fanout.lease-length=3s",
                        "fanout.heartbeat-interval=300ms",
                        "fanout.reconcile-interval=200ms")
                .and(properties)
                .applyTo(context);
        context.registerBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""));
        context.registerBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(dataSource));
        context.registerBean(FirstLifecycle.class, () -> new FirstLifecycle(beforeJoining));
        handlers.forEach(context::register);
        context.register(
                FanoutAutoConfiguration.class,
                FanoutAppenderAutoConfiguration.class,
                FanoutHandlersAutoConfiguration.class);
        context.refresh();
        Service service = new Service(name, context);
        running.add(service);
        return service;
    }

    /** Starts a second service whose handler {@code send-mail} has run once while the first was down, so that it is not refused. */
    Service startAgain(String name, Class<?> handler) {
        if (!name.isEmpty()) {
            new JdbcTemplate(dataSource).update("""
                    update fanout.attachment
                       set declared = declared || jsonb_build_object('filterNotes', coalesce(declared -> 'filterNotes', '{}') || jsonb_build_object(?, true))
                     where child = 'send-mail'""", "origin 0 0 " + name);
        }
        return start(name, List.of(handler));
    }

    void stop(Service service) {
        running.remove(service);
        service.context().close();
    }

    @Override
    public void close() {
        List.copyOf(running).forEach(this::stop);
        dataSource.close();
    }
}
