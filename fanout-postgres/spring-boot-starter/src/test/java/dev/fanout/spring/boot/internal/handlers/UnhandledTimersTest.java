// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class UnhandledTimersTest {

    private static final String WARNING = "is scheduled with";

    @FanoutEvent(type = "order.expired", entity = "order", id = "id")
    record Expired(String id) {}

    @FanoutEvent(type = "cart.closed", entity = "cart", id = "id")
    record Closed(String id) {}

    static class Reservations {
        final List<Expired> received = new CopyOnWriteArrayList<>();

        @FanoutHandler("reservations")
        void release(Expired event) {
            received.add(event);
        }
    }

    /** Reads a stream that includes those of both entity types. */
    static class Report {
        final List<Object> received = new CopyOnWriteArrayList<>();

        @FanoutHandler(value = "report", fromHistory = true)
        void expired(Expired event) {
            received.add(event);
        }

        @FanoutHandler("report")
        void closed(Closed event) {}
    }

    @FanoutProjection(name = "reminders", stream = "orders")
    static class Reminders {
        final List<Expired> received = new CopyOnWriteArrayList<>();

        @OnEvent("order.expiring")
        void remind(Expired event) {
            received.add(event);
        }
    }

    @FanoutProjection(name = "trail", stream = "orders")
    static class Trail {
        @OnEvent("*")
        void any(Event event) {}

        @OnEvent("cart.closed")
        void closed(Closed event) {}
    }

    private final TestDatabase database;

    UnhandledTimersTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    @Test
    void anAnnotatedObjectReachesItsHandler(CapturedOutput log) {
        runner(Reservations.class).run(context -> {
            schedule(context, new Expired("1"));

            awaitOne(context.getBean(Reservations.class).received);
            assertThat(log.getAll()).doesNotContain(WARNING);
            assertThatThrownBy(() -> schedule(context, "text"))
                    .isInstanceOf(InvalidDataAccessApiUsageException.class)
                    .hasMessageContainingAll("java.lang.String", "no @FanoutEvent");
        });
    }

    @Test
    void anotherEntityOrTypeCausesOneWarningWithBothValues(CapturedOutput log) {
        runner(Reservations.class, Reminders.class, Trail.class)
                .withPropertyValues("fanout.streams.carts.entities=cart")
                .run(context -> {
                    List<List<String>> mistakes = List.of(
                            List.of("cart", "order.expired"),
                            List.of("order", "order.timeout"),
                            List.of("order", "cart.closed"),
                            List.of("cart", "order.expiring"));
                    for (List<String> given : mistakes) {
                        for (String id : List.of("1", "2")) {
                            inTransaction(
                                    context,
                                    "later/" + id,
                                    Instant.now().plusSeconds(3600),
                                    Append.to(given.get(0), id).event(given.get(1), new Expired(id)));
                        }

                        assertThat(log.getAll())
                                .containsOnlyOnce(
                                        WARNING + " the entity '" + given.get(0) + "' and the type '" + given.get(1)
                                                + "', but its @FanoutEvent has the entity 'order' and the type 'order.expired',"
                                                + " so the handlers [reservations] will not");
                    }
                });
    }

    @Test
    void anotherEntityThatTheStreamCarriesCausesNoWarning(CapturedOutput log) {
        runner(Reservations.class)
                .withPropertyValues("fanout.streams.orders.entities=order,cart")
                .run(context -> {
                    schedule(context, Append.to("cart", "1").event("order.expired", new Expired("1")));

                    awaitOne(context.getBean(Reservations.class).received);
                    assertThat(log.getAll()).doesNotContain(WARNING);
                });
    }

    @Test
    void anotherEntityOfAnIncludedStreamCausesNoWarning(CapturedOutput log) {
        runner(Report.class)
                .withPropertyValues("fanout.streams.carts.entities=cart")
                .run(context -> {
                    schedule(context, Append.to("cart", "1").event("order.expired", new Expired("1")));

                    awaitOne(context.getBean(Report.class).received);
                    assertThat(log.getAll()).doesNotContain(WARNING);
                });
    }

    @Test
    void aSecondTypeWithAHandlerCausesNoWarning(CapturedOutput log) {
        runner(Reservations.class, Reminders.class).run(context -> {
            schedule(context, Append.to("order", "1").event("order.expiring", new Expired("1")));

            awaitOne(context.getBean(Reminders.class).received);
            assertThat(log.getAll()).doesNotContain(WARNING);
        });
    }

    @Test
    void aTypeThatAnUpcasterRenamesCausesNoWarning(CapturedOutput log) {
        runner(Reservations.class)
                .withBean(Upcaster.class, () -> Upcaster.rename("order.timed-out", 1, "order.expired", 1))
                .run(context -> {
                    schedule(context, Append.to("order", "1").event("order.timed-out", new Expired("1")));

                    awaitOne(context.getBean(Reservations.class).received);
                    assertThat(log.getAll()).doesNotContain(WARNING);
                });
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(database.pool(8), beans);
    }

    private static void awaitOne(List<?> received) {
        await().atMost(Applications.TIMEOUT).until(() -> received.equals(List.of(new Expired("1"))));
    }

    private static void schedule(ApplicationContext context, Object event) {
        inTransaction(context, "expire", Instant.EPOCH, event);
    }

    private static void inTransaction(ApplicationContext context, String key, Instant dueAt, Object event) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(tx -> context.getBean(EventAppender.class).schedule(key, dueAt, event));
    }
}
