// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.ChildSpec;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs transactional handlers on six partitions. */
@FanoutTest
@Tag("long")
class SerialHandlerTest {

    private static final int EVENTS = 120;

    @FanoutEvent(type = "order.counted", entity = "order", id = "id")
    record Counted(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    record Counter(JdbcTemplate jdbc, AtomicInteger calls, CountDownLatch overlap) {
        void increment() {
            calls.incrementAndGet();
            Long read = jdbc.queryForObject("select n from counter, pg_sleep(0.005)", Long.class);
            jdbc.update("update counter set n = ? + 1", read);
        }
    }

    static class Shared {
        final Counter counter;

        Shared(Counter counter) {
            this.counter = counter;
        }

        @Transactional
        @FanoutHandler("count")
        public void on(Counted event) {
            counter.increment();
        }
    }

    static class PerEvent {
        final Counter counter;

        PerEvent(Counter counter) {
            this.counter = counter;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @FanoutHandler("count")
        public void on(Counted event) {
            counter.increment();
        }
    }

    static class Explicit {
        final Counter counter;

        Explicit(Counter counter) {
            this.counter = counter;
        }

        @Transactional
        @FanoutHandler(value = "count", concurrency = "1")
        public void on(Counted event) throws InterruptedException {
            counter.overlap().countDown();
            counter.overlap().await();
        }
    }

    @BeforeEach
    void prepare(TestDatabase database) {
        database.reset();
        database.execute("create table counter as select 0::bigint as n");
    }

    @ParameterizedTest
    @ValueSource(classes = {Shared.class, PerEvent.class})
    void two_replicas_lose_no_update_after_a_repartition(Class<?> handler, TestDatabase database) {
        application(database, handler)
                .run(first -> application(database, handler).run(second -> {
                    engine(first).repartition("orders", 6);
                    await().atMost(TIMEOUT)
                            .until(() -> database.number(
                                            "select count(distinct node) from fanout.lease where resource ~ '^child/count/[1-6]'")
                                    == 2);
                    publish(first);
                    await().atMost(TIMEOUT)
                            .until(() -> engine(first).status().children().stream()
                                            .mapToLong(partition -> partition.applied())
                                            .sum()
                                    == EVENTS);

                    assertThat(database.number("select n from counter")).isEqualTo(EVENTS);
                    assertThat(first.getBean(Counter.class).calls().get())
                            .isStrictlyBetween(0, EVENTS)
                            .isEqualTo(EVENTS
                                    - second.getBean(Counter.class).calls().get());
                }));
    }

    @Test
    void an_explicit_concurrency_of_one_counts_per_partition(TestDatabase database) {
        application(database, Explicit.class)
                .withPropertyValues("fanout.streams.orders.partitions=6")
                .run(context -> {
                    publish(context);
                    assertThat(context.getBean(Counter.class).overlap().await(20, TimeUnit.SECONDS))
                            .isTrue();
                });
    }

    @Test
    void another_child_under_the_name_of_a_serial_handler_keeps_its_concurrency(TestDatabase database) {
        application(database, Shared.class).run(context -> {
            CountDownLatch overlap = new CountDownLatch(2);
            engine(context).children().detach("count");
            engine(context)
                    .children()
                    .attach(ChildSpec.<Connection>named("count")
                            .of("orders")
                            .concurrency(2)
                            .transactional((event, tx) -> {
                                overlap.countDown();
                                overlap.await();
                                return Outcome.applied();
                            }));

            publish(context);

            assertThat(overlap.await(45, TimeUnit.SECONDS)).isTrue();
        });
    }

    private static ApplicationContextRunner application(TestDatabase database, Class<?> handler) {
        DataSource source = database.dataSource();
        return Applications.runner(source, Transactions.class, handler)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withBean(
                        Counter.class,
                        () -> new Counter(new JdbcTemplate(source), new AtomicInteger(), new CountDownLatch(2)));
    }

    private static void publish(ApplicationContext context) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(
                        status -> IntStream.range(0, EVENTS).forEach(id -> context.publishEvent(new Counted("" + id))));
    }
}
