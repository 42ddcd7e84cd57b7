// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Which annotated methods an erasure reaches, and with what. */
@FanoutTest
@Tag("long")
class ErasedDeletionsTest {

    private static final List<String> CALLS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "no", tenant = "shop")
    record Placed(long no, String shop, String address) {}

    @FanoutEvent(type = "order.cancelled", entity = "order", id = "no", tenant = "shop", deleted = true)
    record Cancelled(long no, String shop) {}

    @FanoutEvent(type = "order.deleted", entity = "order", id = "no", tenant = "shop", deleted = true)
    record Deleted(String shop, long no) {}

    /** The wildcard also decodes a payload without this property, which Jackson 3 refuses for a primitive. */
    record Reference(Long orderId) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Refunds {
        @FanoutHandler("refunds")
        @Transactional
        void on(Placed order) {}

        @FanoutHandler("refunds")
        @Transactional
        void on(Cancelled order) {
            CALLS.add("refund " + order.no());
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        @OnEvent
        void on(Placed order) {}

        @OnEvent
        void on(Cancelled order) {
            CALLS.add("view " + order.no());
        }
    }

    static class Deletions {
        @FanoutHandler("single")
        void on(Deleted order) {
            CALLS.add("single " + order);
        }

        @FanoutHandler("list")
        void on(List<Deleted> orders) {
            orders.forEach(order -> CALLS.add("list " + order));
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class Jobs {
        @OnEvent("order.deleted")
        void on(Reference order) {
            CALLS.add("consumer " + order);
        }
    }

    @FanoutProjection(name = "wildcard", stream = "orders")
    static class Wildcard {
        @OnEvent("order.*")
        void on(@Nullable Reference order, Event event) {
            if (event.erased()) {
                CALLS.add("wildcard " + order);
            }
        }
    }

    @FanoutProjection(name = "shared", stream = "orders")
    static class Shared {
        @OnEvent({"order.cancelled", "order.deleted"})
        void on(@Nullable Cancelled order) {
            CALLS.add("shared " + order);
        }
    }

    private final HikariDataSource pool;

    ErasedDeletionsTest(TestDatabase database) {
        database.reset();
        this.pool = database.pool(12);
        CALLS.clear();
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    void a_published_deletion_runs_once_and_an_erasure_without_one_is_reported() {
        application(Refunds.class, View.class).run(context -> {
            for (long no = 1; no <= 21; no++) {
                publish(context, new Placed(no, "acme", "London"));
            }
            Drained.await(engine(context), TIMEOUT);

            for (long no = 1; no <= 20; no++) {
                publish(context, new Cancelled(no, "acme"));
                engine(context).erase(order(no));
            }
            Drained.await(engine(context), TIMEOUT);
            assertThat(CALLS).hasSize(40).doesNotHaveDuplicates();
            assertThat(unhandled(context)).isEmpty();

            engine(context).erase(order(21));
            Drained.await(engine(context), TIMEOUT);
            assertThat(CALLS).hasSize(40);
            assertThat(unhandled(context)).containsExactlyInAnyOrder("refunds:order.deleted", "view:order.deleted");
        });
    }

    @Test
    void a_tombstone_is_an_object_only_of_a_class_for_its_own_type() {
        application(Deletions.class, Jobs.class, Wildcard.class, Shared.class).run(context -> {
            publish(context, new Placed(7, "acme", "London"));
            Drained.await(engine(context), TIMEOUT);

            engine(context).erase(order(7));
            Drained.await(engine(context), TIMEOUT);
            // A queue is drained when its items are enqueued.
            await().atMost(TIMEOUT).until(() -> CALLS.stream().anyMatch(call -> call.startsWith("consumer")));

            Deleted deleted = new Deleted("acme", 7);
            assertThat(CALLS)
                    .containsOnly(
                            "single " + deleted, "list " + deleted, "consumer " + new Reference(7L), "wildcard null");
            assertThat(unhandled(context)).containsExactly("shared:order.deleted");
        });
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return Applications.runner(pool, beans)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withUserConfiguration(Transactions.class);
    }

    private static void publish(ApplicationContext context, Object event) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> context.publishEvent(event));
    }

    private static EntityRef order(long no) {
        return new EntityRef("acme", "order", Long.toString(no));
    }

    private static List<String> unhandled(ApplicationContext context) {
        return engine(context).status().problems().stream()
                .filter(problem -> problem.kind().equals("erasure_unhandled"))
                .map(Problem::subject)
                .toList();
    }
}
