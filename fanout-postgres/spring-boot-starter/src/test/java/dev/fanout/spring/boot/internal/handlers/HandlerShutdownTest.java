// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;

/** At a shutdown, consumers and subscribers start no call, and projections keep running during their last calls. */
@FanoutTest
@Tag("long")
@Tag("core")
class HandlerShutdownTest {

    static class Calls {
        final List<String> begun = new CopyOnWriteArrayList<>();
        final List<String> finished = new CopyOnWriteArrayList<>();
        final CountDownLatch mayFinish = new CountDownLatch(1);

        void run(String handler) throws InterruptedException {
            begun.add(handler);
            if (mayFinish.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                finished.add(handler);
            }
        }
    }

    @FanoutConsumer(queue = "mails", stream = "orders", inFlight = "10")
    record Mails(Calls calls) {
        @OnEvent("order.placed")
        void placed() throws InterruptedException {
            calls.run("consumer");
        }
    }

    @FanoutProjection(name = "search", stream = "orders")
    record Search(Calls calls) {
        @OnEvent("order.placed")
        void placed() throws InterruptedException {
            calls.run("projection");
        }
    }

    record Caches(Calls calls) {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void first() throws InterruptedException {
            calls.run("first subscriber");
        }

        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void second() throws InterruptedException {
            calls.run("second subscriber");
        }

        void clear() {}
    }

    @Test
    void runningCallsFinishAndNoConsumerOrSubscriberStartsAnother(TestDatabase database) {
        database.reset();
        Calls calls = new Calls();
        try (HikariDataSource pool = database.pool(6)) {
            Applications.runner(pool, Mails.class, Search.class, Caches.class)
                    .withBean(Calls.class, () -> calls)
                    .run(context -> {
                        append(context, Append.to("order", "0").event("order.placed", 0));
                        await().atMost(TIMEOUT).until(() -> calls.begun.size() == 4);
                        append(context, Append.to("order", "1").event("order.placed", 1));

                        FanoutLifecycle engine = context.getBean(FanoutLifecycle.class);
                        Thread closing = new Thread(context::close);
                        closing.start();
                        try {
                            await().atMost(TIMEOUT.dividedBy(4)).until(() -> !engine.isRunning() && isWaiting(closing));
                        } finally {
                            calls.mayFinish.countDown();
                            closing.join();
                        }
                        assertThat(calls.begun)
                                .containsOnlyOnce("consumer", "first subscriber", "second subscriber")
                                .containsExactlyInAnyOrderElementsOf(calls.finished);
                    });
        }
    }

    /** Charges a card, and waits for the projection once the shutdown has begun. */
    record Payment(Calls calls, ObjectProvider<Fanout<Connection>> engine) {
        void charge() throws Exception {
            Fanout<Connection> fanout = engine.getObject();
            calls.run("charge");
            Appended paid = fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("order", "0").event("order.paid", 0)));
            calls.finished.add(
                    fanout.awaitApplied("paid", paid, TIMEOUT.dividedBy(6)).name());
        }
    }

    @FanoutProjection(name = "paid", stream = "orders")
    static class Paid {
        @OnEvent("order.paid")
        void paid() {}
    }

    @FanoutConsumer(queue = "payments", stream = "orders")
    record ChargingConsumer(Payment payment) {
        @OnEvent("order.placed")
        void placed() throws Exception {
            payment.charge();
        }
    }

    record ChargingSubscriber(Payment payment) {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void placed() throws Exception {
            payment.charge();
        }

        void clear() {}
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(classes = {ChargingConsumer.class, ChargingSubscriber.class})
    void aRunningCallCanAwaitAProjection(Class<?> handler, TestDatabase database) {
        database.reset();
        Calls calls = new Calls();
        try (HikariDataSource pool = database.pool(6)) {
            Applications.runner(pool, handler, Payment.class, Paid.class)
                    .withBean(Calls.class, () -> calls)
                    .run(context -> {
                        append(context, Append.to("order", "0").event("order.placed", 0));
                        await().atMost(TIMEOUT).until(() -> calls.begun.size() == 1);

                        FanoutLifecycle engine = context.getBean(FanoutLifecycle.class);
                        Thread closing = new Thread(context::close);
                        closing.start();
                        try {
                            await().atMost(TIMEOUT).until(() -> !engine.isRunning() && isWaiting(closing));
                        } finally {
                            calls.mayFinish.countDown();
                            closing.join();
                        }
                        assertThat(calls.finished).containsExactly("charge", "APPLIED");
                    });
        }
    }

    private static boolean isWaiting(Thread thread) {
        return thread.getState() == Thread.State.TIMED_WAITING || thread.getState() == Thread.State.WAITING;
    }
}
