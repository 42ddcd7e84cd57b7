// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Runs examples of failures.md and guarantees.md. */
@FanoutTest
@Tag("long")
class FailureExamplesTest {

    private static final OrderPlaced ADA = new OrderPlaced("7", "ada", 700);
    private static final OrderPlaced BOB = new OrderPlaced("8", "bob", 800);
    private static final EntityRef ADAS_ORDER = EntityRef.of("order", "7");

    /** Twice the number of failures after which these applications park an entity. */
    private static final int MANY = 4;

    static class InvalidAddressException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** Stands for a system that the examples call. Only the calls for Ada's order fail. */
    static class Remote {
        final List<String> succeeded = new CopyOnWriteArrayList<>();
        final AtomicInteger failures = new AtomicInteger();
        volatile boolean failing = true;

        void send(String customer) {
            if (fails(customer)) {
                throw new InvalidAddressException();
            }
        }

        void ship(OrderPlaced order) throws IOException {
            if (fails(order.customer())) {
                throw new ConnectException("Connection refused");
            }
        }

        void write(OrderPlaced order) {
            send(order.customer());
        }

        private boolean fails(String customer) {
            if (failing && customer.equals("ada")) {
                failures.incrementAndGet();
                return true;
            }
            succeeded.add(customer);
            return false;
        }
    }

    private final Remote remote = new Remote();
    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("""
                create table residence (customer text primary key, country text constraint known check (country <> 'PT'));
                create table sale (id text, country text, cents bigint)""");
    }

    record Rejecting(Remote mailer) {
        // snippet: failures-no-retry
        @FanoutHandler(value = "send-confirmation", noRetryOn = InvalidAddressException.class)
        void confirm(OrderPlaced order) {
            mailer.send(order.customer());
        }
        // end
    }

    @Test
    void a_listed_exception_parks_the_entity_without_a_retry() {
        try (var application = start(Rejecting.class)) {
            publish(application, ADA, BOB);
            Children<?> children = children(application);

            until(() -> children.parked("send-confirmation", ADAS_ORDER).isPresent() && !remote.succeeded.isEmpty());
            assertThat(children.nextRetry("send-confirmation", ADAS_ORDER)).isEmpty();
            assertThat(remote.failures).hasValue(1);
        }
    }

    record Scheduled(Remote mailer) {
        // snippet: failures-schedule
        @FanoutHandler(value = "send-confirmation", retrySchedule = "1m, 10m, 1h")
        void confirm(OrderPlaced order) {
            mailer.send(order.customer());
        }
        // end
    }

    @Test
    void a_schedule_begins_when_the_entity_is_parked() {
        try (var application = start(Scheduled.class)) {
            publish(application, ADA, BOB);
            Children<?> children = children(application);

            until(() -> children.parked("send-confirmation", ADAS_ORDER).isPresent());
            var parked = children.parked("send-confirmation", ADAS_ORDER).orElseThrow();
            var next = children.nextRetry("send-confirmation", ADAS_ORDER).orElseThrow();
            assertThat(Duration.between(parked.lastTriedAt(), next)).isEqualTo(Duration.ofMinutes(1));
        }
    }

    record Shipments(Remote warehouse) {
        // snippet: failures-outage
        @FanoutHandler("ship")
        void ship(OrderPlaced order) throws IOException {
            try {
                warehouse.ship(order);
            } catch (ConnectException e) {
                throw new OutageException("the warehouse is down", e);
            }
        }
        // end
    }

    @Test
    void an_outage_parks_nothing_and_ends_by_itself() {
        try (var application = start(Shipments.class)) {
            publish(application, ADA);
            until(() -> remote.failures.get() >= MANY);
            assertThat(children(application).parked("ship")).isEmpty();

            remote.failing = false;
            drain(application);
            assertThat(remote.succeeded).containsExactly("ada");
        }
    }

    record Journal(Remote journal) {
        // snippet: order-strict
        @FanoutHandler(value = "journal", strictOrder = true)
        void write(OrderPlaced order) {
            journal.write(order);
        }
        // end
    }

    @Test
    void no_event_passes_a_failing_one_in_a_strict_order() {
        try (var application = start(Journal.class)) {
            publish(application, ADA, BOB);
            until(() -> remote.failures.get() >= MANY);

            remote.failing = false;
            drain(application);
            assertThat(remote.succeeded).containsExactly("ada", "bob");
        }
    }

    @FanoutEvent(type = "customer.moved", entity = "customer", id = "id")
    record CustomerMoved(String id, String country) {}

    static class Sales {
        private final JdbcTemplate jdbc;

        Sales(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        // snippet: order-joins
        @FanoutHandler(value = "sales", joins = "true")
        @Transactional
        public void move(CustomerMoved customer) {
            jdbc.update(
                    "insert into residence values (?, ?) on conflict (customer) do update set country = excluded.country",
                    customer.id(),
                    customer.country());
        }

        @FanoutHandler(value = "sales", joins = "true")
        @Transactional
        public void sell(OrderPlaced order) {
            jdbc.update(
                    "insert into sale values (?, (select country from residence where customer = ?), ?)",
                    order.id(),
                    order.customer(),
                    order.cents());
        }
        // end
    }

    @Test
    void a_sale_waits_for_the_move_that_fails_before_it() {
        try (var application = start(Sales.class)) {
            publish(application, new CustomerMoved("ada", "BR"), ADA);
            publish(application, new CustomerMoved("ada", "PT"), new OrderPlaced("9", "ada", 1));
            Fanout<?> fanout = application.getBean(Fanout.class);
            until(() -> fanout.inspect().problems(fanout.status()).stream()
                    .anyMatch(problem -> problem.kind().equals("handler_failing")));

            database.execute("alter table residence drop constraint known");
            drain(application);
            assertThat(database.column("select id || ' ' || country from sale order by id"))
                    .containsExactly("7 BR", "9 PT");
        }
    }

    private ConfigurableApplicationContext start(Class<?> bean) {
        return Applications.of(database, bean)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("remote", remote))
                .run("--fanout.attempts=2", "--fanout.retry-backoff=50ms", "--fanout.undecided-for=100ms");
    }

    private static Children<?> children(ApplicationContext application) {
        Fanout<?> fanout = application.getBean(Fanout.class);
        return fanout.children();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE).until(condition);
    }

    private static void drain(ApplicationContext application) {
        Drained.await(application.getBean(Fanout.class), PATIENCE);
    }
}
