// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/**
 * Two nodes with default settings and handlers of 200 ms go through ten rolling restarts, five of them during an outage of
 * the mail server. Each node is an application context with its own pool, and is closed as by Spring's shutdown hook.
 */
@FanoutTest
@Tag("long")
class RollingRestartTest {

    private static final Duration CALL = Duration.ofMillis(200);
    private static final Duration OUTAGE = Duration.ofSeconds(40);
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int RESTARTS = 5;

    private final Deque<ConfigurableApplicationContext> nodes = new ArrayDeque<>();
    private final List<String> expected = new ArrayList<>();
    private final TestDatabase database;
    private int orders;

    RollingRestartTest(TestDatabase database) {
        this.database = database;
    }

    record Order(int number, boolean wantsMail) {
        void handle(String subject, MailServer server) throws IOException, InterruptedException {
            Thread.sleep(CALL.toMillis() / 2); // simulated work
            if (wantsMail) {
                server.send(subject + " " + number);
            }
            Thread.sleep(CALL.toMillis() / 2); // simulated work
        }
    }

    @EnableAutoConfiguration
    @Import(DefaultTenantContext.class)
    static class Shop {}

    @FanoutProjection(name = "receipts", stream = "orders")
    record Receipts(MailServer server) {
        @OnEvent("order.placed")
        void placed(Order order) throws IOException, InterruptedException {
            order.handle("receipt", server);
        }
    }

    @FanoutConsumer(queue = "confirmations", stream = "orders")
    record Confirmations(MailServer server) {
        @OnEvent("order.placed")
        void placed(Order order) throws IOException, InterruptedException {
            order.handle("confirmation", server);
        }
    }

    @Test
    void everyMailIsSentAndNoneTwice() throws Exception {
        database.reset();
        try (MailServer server = new MailServer()) {
            try {
                start(server);
                start(server);
                for (int i = 0; i < RESTARTS; i++) {
                    int before = server.received().size();
                    place(12);
                    await().atMost(LIMIT).until(() -> server.received().size() >= before + 3);
                    restartOldest(server);
                }

                server.refuseConnections();
                long begun = System.nanoTime();
                for (int i = 1; i <= RESTARTS; i++) {
                    place(8);
                    long due = begun + OUTAGE.toNanos() * i / RESTARTS;
                    await().atMost(LIMIT).until(() -> System.nanoTime() - due >= 0);
                    restartOldest(server);
                }
                server.acceptConnections();

                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(server.received()).containsAll(expected));
            } finally {
                nodes.forEach(ConfigurableApplicationContext::close);
            }
            assertThat(server.received()).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    private void restartOldest(MailServer server) {
        nodes.remove().close();
        start(server);
    }

    private void start(MailServer server) {
        nodes.add(new SpringApplicationBuilder(Shop.class, Receipts.class, Confirmations.class)
                .web(WebApplicationType.NONE)
                .initializers(context -> context.getBeanFactory().registerSingleton("mailServer", server))
                .run(
                        "--spring.main.banner-mode=off",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--fanout.streams.orders.entities=order"));
    }

    /** Places orders in one transaction. Every second order wants mail. */
    private void place(int count) throws Exception {
        Fanout<Connection> fanout = Applications.engine(nodes.getLast());
        fanout.inTransaction(tx -> {
            for (int i = 0; i < count; i++) {
                Order order = new Order(++orders, i % 2 == 0);
                fanout.append(tx, Append.to("order", "" + order.number()).event("order.placed", order));
                if (order.wantsMail()) {
                    expected.addAll(List.of("receipt " + order.number(), "confirmation " + order.number()));
                }
            }
            return count;
        });
    }
}
