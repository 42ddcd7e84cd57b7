// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Status;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Two releases of an application whose handlers differ, and consumers of several tenants. */
@FanoutTest
@Tag("long")
class HandlerRolloutTest {

    private static final int ORDERS = 10;

    /** The types that each handler has received, by handler and entity. */
    private static final Map<String, List<String>> RECEIVED = new ConcurrentHashMap<>();

    private final TestDatabase database;

    HandlerRolloutTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
        RECEIVED.clear();
    }

    private static void record(String handler, Event event) {
        RECEIVED.computeIfAbsent(
                        handler + " " + event.entity().tenant() + " "
                                + event.entity().id(),
                        any -> new CopyOnWriteArrayList<>())
                .add(event.type());
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class OldView {
        @OnEvent({"order.placed", "order.shipped"})
        void on(Event event) {
            record("view", event);
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class NewView extends OldView {
        @OnEvent("order.paid")
        void paid(Event event) {
            record("view", event);
        }
    }

    @FanoutConsumer(queue = "mail", stream = "orders", tenant = "${tenant:}", fromBeginning = true)
    static class OldMail {
        @OnEvent({"order.placed", "order.shipped"})
        void on(Event event) {
            record("mail", event);
        }
    }

    @FanoutConsumer(queue = "mail", stream = "orders")
    static class NewMail extends OldMail {
        @OnEvent("order.paid")
        void paid(Event event) {
            record("mail", event);
        }
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        // An old consumer can claim a new item repeatedly, and each time delays it by one more poll interval.
        return Applications.runner(database.pool(6), beans)
                .withPropertyValues("fanout.streams.orders.partitions=4", "fanout.poll-interval=100ms");
    }

    private ApplicationContextRunner oldRelease() {
        return runner(OldView.class, OldMail.class);
    }

    private ApplicationContextRunner newRelease() {
        return runner(NewView.class, NewMail.class);
    }

    private static void appendOrders(ApplicationContext context) throws Exception {
        for (int i = 0; i < ORDERS; i++) {
            append(
                    context,
                    Append.to("order", "o" + i)
                            .event("order.placed", 1)
                            .event("order.paid", 1)
                            .event("order.shipped", 1));
        }
    }

    private static void awaitEach(String... types) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(RECEIVED.values())
                        .hasSize(2 * ORDERS)
                        .allSatisfy(received ->
                                assertThat(received.stream().distinct()).containsExactly(types)));
    }

    private static List<String> problems(ApplicationContext context) {
        return engine(context).status().problems().stream()
                .map(Status.Problem::kind)
                .toList();
    }

    @Test
    void anAddedHandlerLosesNothingAlthoughAnOldProcessStartsAgain() {
        oldRelease()
                .run(old -> newRelease()
                        .run(next -> oldRelease().run(restarted -> {
                            appendOrders(next);
                            awaitEach("order.placed", "order.paid", "order.shipped");
                            assertThat(problems(next)).isEmpty();
                        })));
    }

    @Test
    void anAppendOnlyProcessMayBeDeployedFirst() {
        oldRelease()
                .run(old -> newRelease()
                        .withPropertyValues("fanout.append-only=true")
                        .run(web -> {
                            appendOrders(web);
                            await().atMost(TIMEOUT)
                                    .until(() -> RECEIVED.keySet().stream()
                                                    .filter(key -> key.startsWith("mail"))
                                                    .count()
                                            == ORDERS);
                            newRelease().run(worker -> awaitEach("order.placed", "order.paid", "order.shipped"));
                        }));
    }

    private static void place(ApplicationContext context, String tenant) throws Exception {
        append(context, Append.to(new EntityRef(tenant, "order", "1")).event("order.placed", 1));
    }

    @Test
    void allTenantsIncludesEarlierEventsAndLaterTenants() {
        runner(OldMail.class).withPropertyValues("tenant=default").run(context -> {
            place(context, "acme");
            Drained.await(engine(context), TIMEOUT);
        });
        runner(OldMail.class)
                .withPropertyValues("tenant=" + FanoutConsumer.ALL_TENANTS)
                .run(context -> {
                    assertThat(problems(context)).isEmpty();
                    for (String tenant : List.of("default", "acme", "beta")) {
                        place(context, tenant);
                    }
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(RECEIVED)
                                    .isEqualTo(Map.of(
                                            "mail default 1", List.of("order.placed"),
                                            "mail acme 1", List.of("order.placed", "order.placed"),
                                            "mail beta 1", List.of("order.placed"))));
                });
    }
}
