// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@Tag("long")
class RequestsFirstTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class SlowService {
        @Autowired
        JdbcTemplate jdbc;

        @Transactional
        public void work() {
            jdbc.execute("select pg_sleep(1)");
        }
    }

    @EnableAutoConfiguration
    @Import(DefaultTenantContext.class)
    static class Handlers {
        final AtomicInteger calls = new AtomicInteger();
        final AtomicInteger mailsInFlight = new AtomicInteger();

        @Autowired
        SlowService service;

        @FanoutHandler("billing")
        void bill(Placed order) {
            work();
        }

        @FanoutHandler("shipping")
        void ship(Placed order) {
            work();
        }

        @FanoutHandler("stock")
        void reserve(Placed order) {
            work();
        }

        @FanoutHandler("loyalty")
        void reward(Placed order) {
            work();
        }

        @FanoutHandler("reports")
        void report(Placed order) {
            work();
        }

        @FanoutHandler("mail")
        void mail(Placed order) throws InterruptedException {
            mailsInFlight.incrementAndGet();
            Thread.sleep(300); // simulated work
            mailsInFlight.decrementAndGet();
        }

        private void work() {
            if (calls.get() == 0) {
                // Slow work lets all 40 calls start before any of them borrows.
                LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
            }
            service.work();
            calls.incrementAndGet();
        }
    }

    @Test
    void requests_find_a_free_connection_beside_five_handlers_with_a_backlog(TestDatabase database) {
        database.reset();
        HikariDataSource pool = database.pool(10);
        new ApplicationContextRunner()
                .withBean(DataSource.class, () -> pool)
                .withUserConfiguration(SlowService.class, Handlers.class)
                .run(context -> {
                    Handlers handlers = context.getBean(Handlers.class);
                    context.getBean(TransactionTemplate.class)
                            .executeWithoutResult(status ->
                                    IntStream.range(0, 800).forEach(id -> context.publishEvent(new Placed("o" + id))));
                    // A request's wait is measured in finished calls, which a slow machine does not increase.
                    List<Integer> waits = new CopyOnWriteArrayList<>();
                    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(() -> {
                        int before = handlers.calls.get();
                        pool.getConnection().close();
                        waits.add(handlers.calls.get() - before);
                        return handlers.calls.get() >= 40;
                    });
                    assertThat(Collections.max(waits)).isLessThanOrEqualTo(10);

                    List<Integer> active = new CopyOnWriteArrayList<>();
                    List<Integer> mails = new CopyOnWriteArrayList<>();
                    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(() -> {
                        active.add(pool.getHikariPoolMXBean().getActiveConnections());
                        mails.add(handlers.mailsInFlight.get());
                        return handlers.calls.get() >= 65;
                    });

                    assertThat(active).filteredOn(used -> used == 10).hasSizeLessThan(active.size() / 10);
                    assertThat(mails).filteredOn(running -> running < 6).hasSizeLessThan(mails.size() / 3);
                    assertThat(context.getBean(DataSource.class)).isSameAs(pool);
                });
    }
}
