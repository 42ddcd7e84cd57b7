// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;

/** Closing a context takes one shutdown timeout, whatever hangs, and only that interrupts a queue's job. */
@FanoutTest
@Tag("long")
@Tag("timing")
@ExtendWith(OutputCaptureExtension.class)
class HangingJobShutdownTest {

    private static final Duration SHUTDOWN = Duration.ofSeconds(2);
    private static final String ABANDONED = "outlasted the shutdown timeout";

    private final TestDatabase database;
    private final Calls calls = new Calls();
    private HikariDataSource pool;

    HangingJobShutdownTest(TestDatabase database) {
        this.database = database;
    }

    static class Calls {
        final List<String> begun = new CopyOnWriteArrayList<>();
        final List<String> interrupted = new CopyOnWriteArrayList<>();
        final CompletableFuture<Void> mayFinish = new CompletableFuture<>();

        void hang(String name) throws InterruptedException, ExecutionException {
            begun.add(name);
            try {
                mayFinish.get();
            } catch (InterruptedException interrupt) {
                interrupted.add(name);
                throw interrupt;
            }
        }

        void hangDespiteInterrupts(String name) {
            begun.add(name);
            mayFinish.join();
        }
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, String card) {}

    @FanoutConsumer(queue = "mails", stream = "orders", lease = "3s")
    record Mails(Calls calls) {
        @OnEvent("order.placed")
        void placed() throws Exception {
            calls.hang("mails");
        }
    }

    @FanoutConsumer(queue = "imports", stream = "orders", instance = "csv")
    record Imports(Calls calls) {
        @OnEvent("order.placed")
        void placed() {
            calls.hangDespiteInterrupts("imports");
        }
    }

    record Invoices(Calls calls) {
        @FanoutHandler(value = "invoices", stream = "orders")
        void placed(Placed order) throws Exception {
            calls.hang("invoices");
        }
    }

    record Cache(Calls calls) {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void placed() {
            calls.hangDespiteInterrupts("cache");
        }

        void clear() {}
    }

    /** Spring also closes the consumer's bean, which waits for the job again. */
    static class StartedByHand {
        @Bean
        static FanoutCustomizer exportsQueue() {
            return builder ->
                    builder.child("exports", child -> child.of("orders").queue());
        }

        @Bean
        Consumer exports(Fanout<Connection> fanout, Calls calls) {
            fanout.queue("exports").register(InstanceSpec.of("all"));
            return fanout.queue("exports").consume(ConsumerSpec.of(item -> {
                calls.hang("exports");
                return Outcome.applied();
            }));
        }
    }

    @BeforeEach
    void open() {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        calls.mayFinish.complete(null);
        pool.close();
    }

    @Test
    void aHangingJobIsInterruptedNamedAndDeliveredAgain(CapturedOutput log) {
        runner(Mails.class).withPropertyValues("fanout.shutdown-timeout=5s").run(context -> {
            startCalls(context, 1);
            assertClosesAfter(Duration.ofSeconds(5), context);
        });

        await().atMost(TIMEOUT).until(() -> calls.interrupted.contains("mails"));
        assertThat(abandoned(log)).containsExactly("queue=mails tenant=default instance=default entity=order/7");
        assertThat(log.getAll()).doesNotContain("secret-card");
        assertNoLeaseIsHeld();

        calls.mayFinish.complete(null);
        runner(Mails.class).run(HangingJobShutdownTest::awaitDrained);
        assertThat(calls.begun).containsExactly("mails", "mails");
    }

    @Test
    void theDefaultTimeoutPassesOnce() {
        Applications.runner(pool, Mails.class)
                .withBean(Calls.class, () -> calls)
                .run(context -> {
                    startCalls(context, 1);
                    assertClosesAfter(Duration.ofSeconds(30), context);
                });
    }

    @Test
    void severalConsumersShareTheTimeoutEvenIfAJobIgnoresItsInterrupt(CapturedOutput log) {
        runner(Mails.class, Imports.class, StartedByHand.class).run(context -> {
            startCalls(context, 3);
            assertClosesAfter(SHUTDOWN, context);
        });

        assertThat(abandoned(log))
                .containsExactlyInAnyOrder(
                        "queue=mails tenant=default instance=default entity=order/7",
                        "queue=imports tenant=default instance=csv entity=order/7",
                        "queue=exports tenant=default instance=all entity=order/7");
        assertNoLeaseIsHeld();
    }

    @Test
    void aHandlerAndAJobShareTheTimeout(CapturedOutput log) {
        runner(Mails.class, Invoices.class).run(context -> {
            startCalls(context, 2);
            assertClosesAfter(SHUTDOWN, context);
        });

        await().atMost(TIMEOUT).until(() -> calls.interrupted.containsAll(List.of("mails", "invoices")));
        assertThat(abandoned(log)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {StartedByHand.class, Cache.class})
    void aCallThatNoAnnotatedConsumerRunsGetsTheSameTimeout(Class<?> bean) {
        runner(bean).run(context -> {
            startCalls(context, 1);
            assertClosesAfter(SHUTDOWN, context);
        });
    }

    @Test
    void jobsThatEndInTimeAreAcknowledgedAndTheEngineStaysOpenForOtherBeans(CapturedOutput log) {
        CompletableFuture<Boolean> drainedAtDestruction = new CompletableFuture<>();
        runner(Mails.class, StartedByHand.class)
                .withPropertyValues("fanout.shutdown-timeout=60s")
                .run(context -> {
                    Fanout<Connection> fanout = engine(context);
                    DisposableBean user = () -> {
                        await().atMost(TIMEOUT).until(() -> isDrained(fanout));
                        drainedAtDestruction.complete(true);
                    };
                    onDestruction(context, user);
                    startCalls(context, 2);
                    FanoutLifecycle lifecycle = context.getBean(FanoutLifecycle.class);
                    Thread closing = new Thread(context::close);
                    closing.start();
                    await().atMost(TIMEOUT)
                            .until(() -> !lifecycle.isRunning() && closing.getState() == Thread.State.TIMED_WAITING);
                    calls.mayFinish.complete(null);
                    closing.join();
                });

        assertThat(drainedAtDestruction).isCompletedWithValue(true);
        assertNoLeaseIsHeld();
        runner(Mails.class, StartedByHand.class).run(HangingJobShutdownTest::awaitDrained);
        assertThat(calls.begun).containsExactlyInAnyOrder("mails", "exports");
        assertThat(abandoned(log)).isEmpty();
    }

    @Test
    void aBeanCanEndItsOwnJobAndDrainItsConsumerWhenItIsDestroyed(CapturedOutput log) {
        runner(StartedByHand.class)
                .withPropertyValues("fanout.shutdown-timeout=60s")
                .run(context -> {
                    Fanout<Connection> fanout = engine(context);
                    startCalls(context, 1);
                    place(context, "8");
                    await().atMost(TIMEOUT).until(() -> fanout.status().isDrained());
                    onDestruction(context, () -> {
                        calls.mayFinish.complete(null);
                        await().atMost(TIMEOUT).until(() -> isDrained(fanout));
                    });
                });

        assertThat(calls.begun).containsExactly("exports", "exports");
        assertThat(calls.interrupted).isEmpty();
        assertThat(abandoned(log)).isEmpty();
    }

    @Test
    void otherBeansCanUseTheEngineAfterAJobHasOutlastedTheTimeout(CapturedOutput log) {
        CompletableFuture<Status> status = new CompletableFuture<>();
        runner(Mails.class).run(context -> {
            Fanout<Connection> fanout = engine(context);
            startCalls(context, 1);
            onDestruction(context, () -> status.complete(fanout.status()));
        });

        assertThat(status).isCompleted();
        assertThat(abandoned(log)).hasSize(1);
    }

    @Test
    void anEngineThatOutlivesItsContextKeepsItsConsumersAndItsOwnTimeout() {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "orders", stream -> stream.entities("order"))
                .child("exports", child -> child.of("orders").queue())
                .build()) {
            new StartedByHand().exports(fanout, calls);
            runner().withBean(Fanout.class, () -> fanout, bean -> bean.setDestroyMethodName(""))
                    .run(context -> startCalls(context, 1));

            CompletableFuture<Void> _ = calls.mayFinish.completeOnTimeout(null, 4, TimeUnit.SECONDS);
        }

        assertThat(calls.interrupted).isEmpty();
        assertThat(database.number("SELECT count(*) FROM fanout.queue_item")).isZero();
    }

    private static void onDestruction(AssertableApplicationContext context, DisposableBean action) {
        context.getSourceApplicationContext(GenericApplicationContext.class)
                .getDefaultListableBeanFactory()
                .registerDisposableBean("user", action);
    }

    @Test
    void aStoppedContextInterruptsNothingAndKeepsTheApplicationsOwnConsumer(CapturedOutput log) {
        runner(Mails.class, StartedByHand.class).run(context -> {
            startCalls(context, 2);
            context.stop();
            calls.mayFinish.complete(null);
            context.start();
            place(context, "8");
            awaitDrained(context);
        });

        assertThat(calls.begun).containsExactlyInAnyOrder("mails", "exports", "mails", "exports");
        assertThat(calls.interrupted).isEmpty();
        assertThat(abandoned(log)).isEmpty();
    }

    @Test
    void closingAStoppedContextTakesOneTimeout(CapturedOutput log) {
        runner(Mails.class).run(context -> {
            startCalls(context, 1);
            context.stop();
            assertClosesAfter(SHUTDOWN, context);
        });

        assertThat(abandoned(log)).hasSize(1);
    }

    @FanoutConsumer(queue = "mails", instance = "child")
    record ChildMails(Calls calls) {
        @OnEvent("order.placed")
        void placed() throws Exception {
            calls.hang("child");
        }
    }

    @Test
    void closingAChildContextInterruptsNothing(CapturedOutput log) {
        runner(Mails.class).withPropertyValues("fanout.shutdown-timeout=60s").run(parent -> {
            runner(ChildMails.class).withParent(parent).run(child -> startCalls(child, 2));

            calls.mayFinish.complete(null);
            awaitDrained(parent);
        });

        assertThat(calls.begun).containsExactlyInAnyOrder("mails", "child");
        assertThat(calls.interrupted).isEmpty();
        assertThat(abandoned(log)).isEmpty();
    }

    @Test
    void closingAChildContextLeavesAnEngineThatItsParentOnlyHolds(CapturedOutput log) {
        try (GenericApplicationContext parent = new GenericApplicationContext();
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "orders", stream -> stream.entities("order").partitions(1))
                        .child("mails", child -> child.of("orders").queue())
                        .build()) {
            parent.getBeanFactory().registerSingleton("fanout", fanout);
            parent.refresh();
            runner(ChildMails.class).withParent(parent).run(child -> startCalls(child, 1));

            calls.mayFinish.complete(null);
            awaitDrained(parent);
        }

        assertThat(calls.interrupted).isEmpty();
        assertThat(abandoned(log)).isEmpty();
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(pool, beans)
                .withBean(Calls.class, () -> calls)
                .withPropertyValues("fanout.shutdown-timeout=" + SHUTDOWN);
    }

    private void startCalls(ApplicationContext context, int count) throws Exception {
        place(context, "7");
        await().atMost(TIMEOUT).until(() -> calls.begun.size() == count);
    }

    private static void place(ApplicationContext context, String id) throws Exception {
        append(context, Append.to("order", id).event("order.placed", Map.of("id", id, "card", "secret-card")));
    }

    private static void awaitDrained(ApplicationContext context) {
        await().atMost(TIMEOUT).until(() -> isDrained(engine(context)));
    }

    private static boolean isDrained(Fanout<?> fanout) {
        return fanout.status().isDrained() && fanout.inspect().queues().stream().allMatch(queue -> queue.items() == 0);
    }

    /** Allows two seconds beyond the timeout, and one more for a busy machine. */
    private static void assertClosesAfter(Duration timeout, ConfigurableApplicationContext context) {
        long begun = System.nanoTime();
        context.close();
        assertThat(Duration.ofNanos(System.nanoTime() - begun)).isBetween(timeout, timeout.plusSeconds(3));
    }

    private void assertNoLeaseIsHeld() {
        assertThat(database.number("SELECT count(*) FROM fanout.lease WHERE node IS NOT NULL"))
                .isZero();
    }

    private static List<String> abandoned(CapturedOutput log) {
        return log.getAll()
                .lines()
                .filter(line -> line.contains(ABANDONED) && line.contains("WARN"))
                .map(line -> line.substring(line.indexOf("queue=")))
                .toList();
    }
}
