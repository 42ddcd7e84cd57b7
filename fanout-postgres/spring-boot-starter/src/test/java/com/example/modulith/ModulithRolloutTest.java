// SPDX-License-Identifier: Apache-2.0
package com.example.modulith;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Follows the steps of from-modulith.md with two releases that run at once on Modulith's JDBC registry. */
@FanoutTest
@Tag("long")
class ModulithRolloutTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int ORDERS = 20;

    /** The event's class before it is annotated. */
    record Unannotated(String orderId) {}

    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    @EnableAutoConfiguration(exclude = HibernateJpaAutoConfiguration.class)
    static class Application implements EventSerializer {
        @Override
        public Object serialize(Object event) {
            return event instanceof Unannotated old ? old.orderId() : ((OrderCompleted) event).orderId();
        }

        @Override
        public <T> T deserialize(Object id, Class<T> type) {
            return type.cast(
                    type == Unannotated.class ? new Unannotated((String) id) : new OrderCompleted((String) id));
        }
    }

    static class Effects {
        private final JdbcTemplate jdbc;
        private final Set<String> failed = ConcurrentHashMap.newKeySet();

        Effects(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        /** Fails once for order 0, which leaves an incomplete publication. */
        void add(String kind, String order) {
            jdbc.update("insert into effect values (?)", kind + " " + order);
            if (order.equals("0") && failed.add(kind)) {
                throw new IllegalStateException("the first attempt fails");
            }
        }
    }

    abstract static class Listener {
        @Autowired
        Effects effects;
    }

    static class BothListeners extends Listener {
        @ApplicationModuleListener
        void reserve(Unannotated event) {
            effects.add("stock", event.orderId());
        }

        @ApplicationModuleListener
        void invoice(Unannotated event) {
            effects.add("invoice", event.orderId());
        }
    }

    static class StockHandler extends Listener {
        @FanoutHandler("reserve-stock")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(OrderCompleted event) {
            effects.add("stock", event.orderId());
        }
    }

    static class InvoiceListener extends Listener {
        @ApplicationModuleListener
        void on(OrderCompleted event) {
            effects.add("invoice", event.orderId());
        }
    }

    static class InvoiceHandler extends Listener {
        @FanoutHandler("create-invoice")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(OrderCompleted event) {
            effects.add("invoice", event.orderId());
        }
    }

    static class LateInvoiceHandler extends Listener {
        // snippet: from-modulith-later
        @FanoutEvent(type = "invoice.requested", entity = "order", id = "orderId")
        record InvoiceRequested(String orderId) {}

        @EventListener // Spring publishes the result in the same transaction.
        InvoiceRequested requestInvoice(OrderCompleted event) {
            return new InvoiceRequested(event.orderId());
        }
        // end

        @FanoutHandler("create-invoice")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void on(InvoiceRequested event) {
            effects.add("invoice", event.orderId());
        }
    }

    private TestDatabase database;

    @BeforeEach
    void prepare(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("create table effect (name text)");
    }

    @Test
    void listeners_that_move_together_with_their_event_run_once() {
        try (var old = start(false, BothListeners.class);
                var next = start(true, StockHandler.class, InvoiceHandler.class)) {
            cutOver(old, Unannotated::new, next, 2);
        }
    }

    @Test
    void a_listener_that_moves_later_with_an_event_of_its_own_runs_once() {
        try (var old = start(true, StockHandler.class, InvoiceListener.class);
                var next = start(true, StockHandler.class, LateInvoiceHandler.class)) {
            cutOver(old, OrderCompleted::new, next, 1);
        }
    }

    private void cutOver(
            ConfigurableApplicationContext old,
            Function<String, Object> oldEvent,
            ApplicationContext next,
            int failures) {
        List<String> expected = new ArrayList<>();
        for (int order = 0; order < ORDERS; order++) {
            String id = Integer.toString(order);
            ApplicationContext process = order % 2 == 0 ? old : next;
            Object event = order % 2 == 0 ? oldEvent.apply(id) : new OrderCompleted(id);
            process.getBean(TransactionTemplate.class).executeWithoutResult(status -> process.publishEvent(event));
            expected.addAll(List.of("stock " + id, "invoice " + id));
        }
        var listeners = old.getBean(ThreadPoolTaskExecutor.class).getThreadPoolExecutor();
        await().atMost(TIMEOUT).until(() -> listeners.getCompletedTaskCount() >= failures * ORDERS / 2);

        resubmit(next);
        assertThat(incomplete())
                .as("publications that only the old release can complete")
                .isEqualTo(failures);
        resubmit(old);
        await().atMost(TIMEOUT).until(() -> incomplete() == 0);
        old.close();

        await().atMost(TIMEOUT).until(() -> effects().containsAll(expected));
        Fanout<?> fanout = next.getBean(Fanout.class);
        Drained.await(fanout, TIMEOUT);
        assertThat(effects()).containsExactlyInAnyOrderElementsOf(expected);
    }

    private List<String> effects() {
        return new JdbcTemplate(database.dataSource()).queryForList("select name from effect", String.class);
    }

    private static void resubmit(ApplicationContext process) {
        process.getBean(IncompleteEventPublications.class).resubmitIncompletePublications(publication -> true);
    }

    private int incomplete() {
        return database.column("select id from event_publication where completion_date is null")
                .size();
    }

    private ConfigurableApplicationContext start(boolean fanout, Class<?>... listeners) {
        return new SpringApplicationBuilder(Application.class, Effects.class)
                .sources(listeners)
                .run(
                        "--test.modulith=registry",
                        "--fanout.enabled=" + fanout,
                        "--fanout.publish=at-commit",
                        "--fanout.retry-backoff=10ms",
                        "--spring.modulith.events.jdbc.schema-initialization.enabled=true",
                        "--spring.data.jpa.repositories.enabled=false",
                        "--spring.flyway.enabled=false",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password());
    }
}
