// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
class LateHandlerAdviceTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Late {
        @Transactional
        @FanoutHandler("mail")
        public void on(Placed event) throws InterruptedException {
            Thread.sleep(200); // simulated work
        }
    }

    static class Advised {
        private final CountDownLatch overlap;

        Advised(CountDownLatch overlap) {
            this.overlap = overlap;
        }

        @Transactional
        @FanoutHandler(value = "mail", concurrency = "${mail.calls:8}")
        public void on(Placed event) throws InterruptedException {
            overlap.countDown();
            overlap.await();
        }
    }

    @Test
    void the_advised_concurrency_and_pool_run_that_many_calls_on_the_existing_backlog(TestDatabase database) {
        Matcher advice = Pattern.compile("concurrency = \"(\\d+)\".*maximumPoolSize of at least (\\d+)")
                .matcher("");
        application(database.pool(4), Late.class)
                .withPropertyValues("fanout.lag.late=4s")
                .run(context -> {
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                            .executeWithoutResult(status ->
                                    IntStream.range(0, 150).forEach(id -> context.publishEvent(new Placed("" + id))));
                    await().atMost(TIMEOUT)
                            .until(() -> engine(context)
                                    .inspect()
                                    .problems(engine(context).status())
                                    .stream()
                                    .map(Problem::remedy)
                                    .anyMatch(remedy -> advice.reset(remedy).find()));
                    engine(context).children().pause("mail");
                });
        int calls = Integer.parseInt(advice.group(1));
        assertThat(calls).isGreaterThan(1);
        CountDownLatch overlap = new CountDownLatch(calls);

        application(database.pool(Integer.parseInt(advice.group(2))), Advised.class)
                .withBean(CountDownLatch.class, () -> overlap)
                .withPropertyValues("mail.calls=" + calls, "fanout.handler-timeout=5m")
                .run(context -> {
                    // When the listener connects, a partition waits for its running calls, and these would never end.
                    await().atMost(TIMEOUT)
                            .until(() -> database.number("select count(listener_pid) from fanout.node") == 1);
                    engine(context).children().resume("mail");
                    assertThat(overlap.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                            .as("%d of %d advised calls did not start", overlap.getCount(), calls)
                            .isTrue();
                    await().atMost(TIMEOUT).until(() -> engine(context).status().isDrained());
                });
    }

    private static ApplicationContextRunner application(DataSource pool, Class<?> handler) {
        return Applications.runner(pool, Transactions.class, handler)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class));
    }
}
