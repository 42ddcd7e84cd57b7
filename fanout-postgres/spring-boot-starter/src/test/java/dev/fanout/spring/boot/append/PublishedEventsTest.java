// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
class PublishedEventsTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "orderId", tenant = "shop")
    record Placed(long orderId, String shop) {}

    @FanoutEvent(type = "order.cancelled", entity = "order", id = "orderId", tenant = "'default'", deleted = true)
    record Cancelled(@Nullable Object orderId) {}

    @FanoutEvent(type = "order.changed", entity = "order", id = "#{orderId}")
    record BadSyntax(long orderId) {}

    @FanoutEvent(type = "order.changed", entity = "order", id = "oderId")
    record BadProperty(long orderId) {}

    @FanoutEvent(type = "", entity = "order", id = "orderId", tenant = "'default'")
    record BadType(long orderId) {}

    @FanoutEvent(type = "order.changed", entity = "order", id = "source")
    static final class Legacy extends ApplicationEvent {
        private static final long serialVersionUID = 1L;

        Legacy() {
            super("1");
        }
    }

    private static final SimpleApplicationEventMulticaster MULTICASTER = new SimpleApplicationEventMulticaster();
    private static AnnotationConfigApplicationContext context;
    private static TestDatabase database;

    private final TransactionTemplate tx = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));

    @BeforeAll
    static void start(TestDatabase testDatabase) {
        database = testDatabase;
        context = AppenderFixture.context(database);
        context.registerBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> MULTICASTER);
        context.refresh();
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @AfterEach
    void resetMulticaster() {
        MULTICASTER.setTaskExecutor(null);
        MULTICASTER.setErrorHandler(null);
    }

    @Test
    void a_deadlock_names_the_property_that_prevents_it() {
        Phaser bothLocked = new Phaser(2);
        CompletableFuture<?>[] checkouts = Stream.of(1, -1)
                .map(id -> CompletableFuture.runAsync(
                        () -> tx.executeWithoutResult(status -> {
                            context.publishEvent(new Placed(9000 + id, "deadlock"));
                            bothLocked.arriveAndAwaitAdvance();
                            context.publishEvent(new Placed(9000 - id, "deadlock"));
                            status.setRollbackOnly();
                        }),
                        task -> new Thread(task).start()))
                .toArray(CompletableFuture<?>[]::new);

        assertThatThrownBy(CompletableFuture.allOf(checkouts)::join)
                .hasCauseInstanceOf(CannotAcquireLockException.class)
                .hasMessageContaining("fanout.publish=at-commit");
    }

    @Test
    void a_published_event_commits_and_rolls_back_with_its_transaction() {
        publish(new Placed(1, "north"));
        tx.executeWithoutResult(status -> {
            context.publishEvent(new Placed(1, "north"));
            status.setRollbackOnly();
        });

        assertThat(events("1")).containsExactly("north order.placed f {\"shop\": \"north\", \"orderId\": 1}");
    }

    @Test
    void an_event_can_be_a_tombstone_in_the_default_tenant() {
        publish(new Cancelled("2"));

        assertThat(events("2")).containsExactly("default order.cancelled t {\"orderId\": \"2\"}");
    }

    @Test
    void only_annotated_events_need_a_transaction() {
        context.publishEvent("not annotated");

        assertThatThrownBy(() -> context.publishEvent(new Placed(3, "north")))
                .isInstanceOf(InvalidDataAccessApiUsageException.class)
                .hasMessageContaining("no active transaction");
    }

    @Test
    void an_asynchronous_multicaster_leaves_the_append_in_the_transaction() {
        MULTICASTER.setTaskExecutor(ForkJoinPool.commonPool());

        publish(new Placed(4, "north"));

        assertThat(events("4")).hasSize(1);
    }

    @Test
    void a_swallowed_failure_rolls_the_transaction_back() {
        List<Throwable> swallowed = new ArrayList<>();
        MULTICASTER.setErrorHandler(swallowed::add);

        assertThatThrownBy(() -> publish(new Cancelled(null))).isInstanceOf(UnexpectedRollbackException.class);
        assertThat(swallowed).hasSize(1);
    }

    @Test
    void an_event_of_a_child_context_is_appended_once() {
        try (AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext()) {
            child.setParent(context);
            child.register(FanoutAppenderAutoConfiguration.class);
            child.refresh();

            tx.executeWithoutResult(status -> child.publishEvent(new Placed(5, "north")));
        }

        assertThat(events("5")).hasSize(1);
    }

    @Test
    void a_mistake_names_the_class_and_the_cause() {
        Map.of(
                        new BadSyntax(1), "is not a SpEL expression",
                        new BadProperty(1), "id = \"oderId\" cannot be evaluated",
                        new BadType(1), "event type",
                        new Legacy(), "extends ApplicationEvent",
                        new Cancelled(null),
                                "A generated id is null until the entity is saved: create the event after save, or assign ids",
                        new Cancelled(new Object()), "not a string, number, UUID or enum")
                .forEach((event, cause) -> assertThatThrownBy(() -> publish(event))
                        .isInstanceOf(InvalidDataAccessApiUsageException.class)
                        .hasMessageContainingAll(event.getClass().getName(), cause));
    }

    private void publish(Object event) {
        tx.executeWithoutResult(status -> context.publishEvent(event));
    }

    private static List<String> events(String id) {
        return database.column(
                "select concat_ws(' ', n.tenant, e.type, e.deleted, e.payload) from fanout.event e"
                        + " join fanout.entity n on n.no = e.entity_no where n.id = ? order by e.version",
                id);
    }
}
