// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Plain handlers borrow from the application's HikariCP pool. */
@FanoutTest
@Tag("long")
class SharedPoolTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.exported", entity = "order", id = "id")
    record Export(String id) {}

    @FanoutEvent(type = "order.invoiced", entity = "order", id = "id")
    record Invoice(String id) {}

    interface Work {
        void run(String handler) throws InterruptedException;
    }

    @EnableAutoConfiguration
    @Import(DefaultTenantContext.class)
    static class TwoHandlers {
        @Autowired
        Work work;

        @FanoutHandler("billing")
        void bill(Placed order) throws InterruptedException {
            work.run("billing");
        }

        @FanoutHandler("mail")
        void mail(Placed order) throws InterruptedException {
            work.run("mail");
        }
    }

    static class ThreeMoreHandlers {
        @Autowired
        Work work;

        @FanoutHandler("stock")
        void reserve(Placed order) throws InterruptedException {
            work.run("stock");
        }

        @FanoutHandler("loyalty")
        void reward(Placed order) throws InterruptedException {
            work.run("loyalty");
        }

        @FanoutHandler("reports")
        void report(Placed order) throws InterruptedException {
            work.run("reports");
        }
    }

    @EnableAutoConfiguration
    @Import(DefaultTenantContext.class)
    static class SeparateHandlers {
        @Autowired
        Work work;

        @FanoutHandler("exports")
        void export(Export export) throws InterruptedException {
            work.run("exports");
        }

        @FanoutHandler(value = "billing", concurrency = "1")
        void bill(Invoice invoice) throws InterruptedException {
            work.run("billing");
        }

        @FanoutHandler("mail")
        void mail(Placed order) throws InterruptedException {
            work.run("mail");
        }
    }

    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger done = new AtomicInteger();
    private final AtomicInteger orders = new AtomicInteger();
    private TestDatabase database;
    private HikariDataSource pool;
    private JdbcTemplate jdbc;
    private TransactionTemplate transaction;

    @BeforeEach
    void reset(TestDatabase given) {
        database = given;
        database.reset();
    }

    @ParameterizedTest
    @CsvSource({"10, 2, false", "10, 2, true", "4, 5, false"})
    void calls_that_need_a_second_connection_leave_one(int size, int handlers, boolean looksUp) {
        Work work = handler -> {
            calls.incrementAndGet();
            if (looksUp) {
                jdbc.execute("select 1");
            }
            transaction.executeWithoutResult(outer -> {
                jdbc.execute("select pg_sleep(0.2)");
                transaction.executeWithoutResult(audit -> jdbc.execute("select 1"));
            });
            done.incrementAndGet();
        };
        runner(size, handlers, work).run(context -> {
            int events = 20 / handlers;
            place(context, events);
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(() -> {
                pool.getConnection().close();
                return done.get() == 20;
            });

            assertThat(calls).hasValue(20);
        });
    }

    @Test
    void a_handler_with_one_lookup_keeps_up_between_bursts_of_requests() {
        AtomicInteger mailsInFlight = new AtomicInteger();
        AtomicInteger overlapping = new AtomicInteger();
        Work work = handler -> {
            if (handler.equals("mail")) {
                jdbc.execute("select 1");
                overlapping.addAndGet(mailsInFlight.incrementAndGet() > 2 ? 1 : 0);
                Thread.sleep(400); // simulated work
                mailsInFlight.decrementAndGet();
                done.incrementAndGet();
            }
        };
        ExecutorService requests = Executors.newCachedThreadPool();
        try {
            runner(10, 2, work).run(context -> {
                await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(100)).until(() -> {
                    for (int i = 0; i < 14 && orders.get() % 8 == 0; i++) {
                        requests.execute(() -> jdbc.execute("select pg_sleep(0.1)"));
                    }
                    place(context, 1);
                    return orders.get() == 48;
                });

                assertThat(done).hasValueGreaterThan(30);
                assertThat(overlapping).hasValueGreaterThan(10);
            });
        } finally {
            requests.shutdown();
        }
    }

    @Test
    void a_wait_for_the_pool_times_no_call_out() {
        Work work = handler -> {
            calls.incrementAndGet();
            Thread.sleep(100); // simulated work
            jdbc.execute("select pg_sleep(0.25)");
            Thread.sleep(1); // simulated work
            done.incrementAndGet();
        };
        // The last of the 40 calls waits for more than three seconds.
        runner(4, 5, work).withPropertyValues("fanout.handler-timeout=2s").run(context -> {
            place(context, 8);
            await().atMost(TIMEOUT).until(() -> done.get() == 40);

            assertThat(calls).hasValue(40);
        });
    }

    @Test
    void a_handler_that_hangs_with_its_connections_stops_neither_the_other_nor_requests() {
        CountDownLatch end = new CountDownLatch(1);
        Work work = handler -> transaction.executeWithoutResult(status -> {
            jdbc.execute("select 1");
            if (handler.equals("billing")) {
                calls.incrementAndGet();
                await().atMost(TIMEOUT).pollInSameThread().until(() -> end.getCount() == 0);
            } else {
                done.incrementAndGet();
            }
        });
        runner(10, 2, work).run(context -> {
            try {
                place(context, 20);
                await().atMost(TIMEOUT).until(() -> calls.get() == 8);
                place(context, 20);
                await().atMost(Duration.ofSeconds(25)).until(() -> done.get() == 40);
            } finally {
                end.countDown();
            }
        });
    }

    @Test
    void a_call_that_owns_the_lock_for_which_the_others_wait_gets_a_spare_connection() {
        Object cache = new Object();
        CountDownLatch locked = new CountDownLatch(1);
        CountDownLatch holding = new CountDownLatch(2);
        Work work = handler -> {
            if (handler.equals("mail")) {
                return;
            }
            if (calls.incrementAndGet() == 1) {
                synchronized (cache) {
                    locked.countDown();
                    holding.await();
                    jdbc.execute("select 1");
                }
            } else {
                locked.await();
                transaction.executeWithoutResult(status -> {
                    holding.countDown();
                    synchronized (cache) {
                        jdbc.execute("select 1");
                    }
                });
            }
            done.incrementAndGet();
        };
        runner(4, 2, work).run(context -> {
            place(context, 3);

            await().atMost(TIMEOUT.plusSeconds(30)).until(() -> done.get() == 3);
        });
    }

    @Test
    void calls_that_wait_for_a_partner_and_then_need_a_second_connection_do_not_block_requests() {
        AtomicBoolean answered = new AtomicBoolean();
        AtomicInteger holding = new AtomicInteger();
        Work work = handler -> {
            calls.incrementAndGet();
            transaction.executeWithoutResult(outer -> {
                holding.incrementAndGet();
                await().forever().pollInSameThread().untilTrue(answered);
                transaction.executeWithoutResult(audit -> jdbc.execute("select 1"));
            });
            done.incrementAndGet();
        };
        runner(10, SeparateHandlers.class, work).run(context -> {
            try {
                publish(context, 8, Export::new);
                await().atMost(TIMEOUT).until(() -> holding.get() == 8);
                publish(context, 1, Invoice::new);
                publish(context, 1, Placed::new);
                await().atMost(TIMEOUT).until(() -> calls.get() == 10 && holding.get() >= 9);

                await().during(Duration.ofSeconds(5)).atMost(TIMEOUT).until(() -> {
                    pool.getConnection().close();
                    return holding.get() == 9;
                });
            } finally {
                answered.set(true);
            }
            await().atMost(TIMEOUT).until(() -> done.get() == 10);
            assertThat(calls).hasValue(10);
        });
    }

    @Test
    void without_the_limiter_a_quick_handler_uses_the_last_connection() {
        besideNineHolders(
                "fanout.pool-limiter=false", context -> await().atMost(TIMEOUT).until(() -> done.get() == 100));
    }

    @Test
    void the_problem_of_a_waiting_handler_names_the_holders_and_the_remedies() {
        besideNineHolders("fanout.lag.late=1s", context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                            .anySatisfy(problem -> {
                                assertThat(problem.subject()).isEqualTo("mail");
                                assertThat(problem.cause()).contains("8 by exports, 1 by billing");
                                assertThat(problem.remedy()).contains("maximumPoolSize", "fanout.pool-limiter=false");
                            }));
        });
    }

    /** Runs a check while two handlers hold nine connections, and a third has 100 events of five statements each. */
    private void besideNineHolders(String property, Consumer<ApplicationContext> check) {
        AtomicBoolean checked = new AtomicBoolean();
        Work work = handler -> {
            if (handler.equals("mail")) {
                IntStream.range(0, 5).forEach(i -> jdbc.execute("select 1"));
                done.incrementAndGet();
                return;
            }
            transaction.executeWithoutResult(status -> {
                calls.incrementAndGet();
                await().forever().pollInSameThread().untilTrue(checked);
            });
        };
        runner(10, SeparateHandlers.class, work)
                .withPropertyValues(property, "fanout.handler-timeout=1h")
                .run(context -> {
                    try {
                        publish(context, 8, Export::new);
                        await().atMost(TIMEOUT).until(() -> calls.get() == 8);
                        publish(context, 20, Invoice::new);
                        await().atMost(TIMEOUT).until(() -> calls.get() == 9);
                        place(context, 100);
                        check.accept(context);
                    } finally {
                        checked.set(true);
                    }
                    await().atMost(TIMEOUT).until(() -> done.get() == 100);
                });
    }

    private ApplicationContextRunner runner(int size, int handlers, Work work) {
        ApplicationContextRunner runner = runner(size, TwoHandlers.class, work);
        return handlers == 2 ? runner : runner.withUserConfiguration(ThreeMoreHandlers.class);
    }

    private ApplicationContextRunner runner(int size, Class<?> handlers, Work work) {
        pool = database.pool(size);
        pool.setConnectionTimeout(10_000);
        jdbc = new JdbcTemplate(pool);
        return new ApplicationContextRunner()
                .withBean(DataSource.class, () -> pool)
                .withBean(Work.class, () -> work)
                .withUserConfiguration(handlers);
    }

    private void place(ApplicationContext context, int events) {
        publish(context, events, Placed::new);
    }

    private void publish(ApplicationContext context, int events, Function<String, Object> event) {
        TransactionTemplate own = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        transaction = own;
        own.executeWithoutResult(status -> IntStream.range(0, events)
                .forEach(i -> context.publishEvent(event.apply("o" + orders.incrementAndGet()))));
    }
}
