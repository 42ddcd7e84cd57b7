// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@FanoutTest
@Tag("long")
class QueueConsumerTest {

    private final TestDatabase database;

    QueueConsumerTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    @FanoutConsumer(queue = "emails", stream = "orders", concurrency = "${threads:2}", lease = "10s")
    static class Emails {
        final List<String> sent = new CopyOnWriteArrayList<>();
        final CountDownLatch both = new CountDownLatch(2);

        Emails(Fanout<Connection> fanout) {}

        @OnEvent("order.placed")
        void send(String address, Queue.Item item) {
            sent.add(item.instance() + " " + address);
        }

        @OnEvent("order.paired")
        void paired() throws InterruptedException {
            both.countDown();
            sent.add("paired " + both.await(30, TimeUnit.SECONDS));
        }
    }

    @FanoutConsumer(queue = "emails", stream = "orders", instance = "audit", tenant = "acme")
    static class Audit implements ConsumerSpec.Handler {
        final List<String> types = new CopyOnWriteArrayList<>();

        @Override
        public Outcome handle(Queue.Item item) {
            types.add(item.event().type());
            return Outcome.applied();
        }
    }

    @Test
    void consumersGetTheirOwnInstancesAndSurviveARestart() {
        runner(database.pool(6), Emails.class, Audit.class).run(context -> {
            Emails emails = context.getBean(Emails.class);
            append(context, Append.to("order", "1").event("order.noted", 1).event("order.placed", "ann"));
            append(context, Append.to(new EntityRef("acme", "order", "1")).event("order.noted", 1));
            await().untilAsserted(() -> assertThat(emails.sent).containsExactly("default ann"));
            await().untilAsserted(
                            () -> assertThat(context.getBean(Audit.class).types).containsExactly("order.noted"));

            context.stop();
            engine(context).start();
            deliver(context, "order.placed", "bob");
            Queue queue = engine(context).queue("emails");
            assertThat(queue.release(queue.claim("default", 1, Duration.ofMinutes(1)), Duration.ZERO)
                            .done())
                    .hasSize(1);
            assertThat(emails.sent).hasSize(1);

            context.start();
            await().untilAsserted(() -> assertThat(emails.sent).containsExactly("default ann", "default bob"));

            append(context, Append.to("order", "2").event("order.paired", 1));
            append(context, Append.to("order", "3").event("order.paired", 1));
            await().untilAsserted(() -> assertThat(emails.sent).endsWith("paired true", "paired true"));
        });
    }

    @FanoutConsumer(queue = "reviews", stream = "orders", instance = FanoutConsumer.ALL_INSTANCES)
    static class Reviews {
        final List<String> reviewers = new CopyOnWriteArrayList<>();

        @OnEvent("order.placed")
        void review(Queue.Item item) {
            reviewers.add(item.instance());
        }
    }

    @Test
    void aConsumerOfAllInstancesReportsTheTypesThatItSkips() {
        runner(database.pool(6), Reviews.class).run(context -> {
            Queue queue = engine(context).queue("reviews");
            assertThat(queue.instances(10)).isEmpty();
            queue.register(List.of(InstanceSpec.of("ann"), InstanceSpec.of("bob")));
            append(context, Append.to("order", "1").event("order.noted", 1).event("order.placed", 1));
            await().untilAsserted(() ->
                    assertThat(context.getBean(Reviews.class).reviewers).containsExactlyInAnyOrder("ann", "bob"));
            assertThat(queue.dead("ann", 10)).isEmpty();
            assertThat(engine(context).status().problems()).singleElement().satisfies(problem -> {
                assertThat(problem.kind()).isEqualTo("items_skipped");
                assertThat(problem.subject()).isEqualTo("reviews");
                assertThat(problem.cause()).contains("[order.noted]");
            });
        });
    }

    @Test
    void anAppendOnlyProcessConsumesNothing() {
        runner(database.pool(6), Reviews.class)
                .withPropertyValues("fanout.append-only=true")
                .run(context -> {
                    Queue queue = engine(context).queue("reviews");
                    queue.register(InstanceSpec.of("ann"));
                    engine(context).start();
                    deliver(context, "order.placed", 1);
                    await().during(Duration.ofSeconds(1))
                            .until(() ->
                                    context.getBean(Reviews.class).reviewers.isEmpty());
                    assertThat(queue.claim(10, Duration.ofMinutes(1))).hasSize(1);
                });
    }

    @Test
    void anInstanceIsRegisteredOnceTheDatabaseIsBack() {
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl())) {
            proxy.refuse();
            runner(new DriverManagerDataSource(proxy.jdbcUrl(), database.user(), database.password()), Emails.class)
                    .run(context -> {
                        assertThat(context).hasNotFailed();
                        proxy.resume();
                        await().atMost(Applications.TIMEOUT)
                                .ignoreExceptions()
                                .until(() ->
                                        append(context, Append.to("order", "1").event("order.placed", "ann")) != null);
                        await().atMost(Applications.TIMEOUT)
                                .untilAsserted(() -> assertThat(context.getBean(Emails.class).sent)
                                        .contains("default ann"));
                    });
        }
    }
}
