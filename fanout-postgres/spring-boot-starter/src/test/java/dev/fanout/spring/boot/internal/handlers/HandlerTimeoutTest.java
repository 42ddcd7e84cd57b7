// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Handlers outlast their timeout. Those that give up at the interrupt are called again, and the others are not. */
@FanoutTest
@Tag("long")
class HandlerTimeoutTest {

    @FanoutEvent(type = "transfer.ordered", entity = "transfer", id = "id")
    record Ordered(String id) {}

    static class Ledger {
        final List<String> slowCalls = new CopyOnWriteArrayList<>();
        private final Set<String> haveWaited = ConcurrentHashMap.newKeySet();

        @Autowired
        JdbcTemplate jdbc;

        void giveUpOnce(String handler, boolean restoresFlag) {
            book(handler, "debit");
            try {
                new CountDownLatch(haveWaited.add(handler) ? 1 : 0).await();
            } catch (InterruptedException interrupted) {
                if (restoresFlag) {
                    Thread.currentThread().interrupt();
                }
                return;
            }
            book(handler, "credit");
        }

        void finishLate(String handler) {
            slowCalls.add(handler);
            book(handler, "debit");
            // The interrupt arrives during one of these.
            jdbc.execute("select pg_sleep(0.8)");
            jdbc.execute("select pg_sleep(0.8)");
            jdbc.execute("select pg_sleep(0.8)");
            book(handler, "credit");
        }

        private void book(String handler, String side) {
            jdbc.update("insert into booking values (?, ?)", handler, side);
        }
    }

    @EnableAutoConfiguration
    @Import(DefaultTenantContext.class)
    static class Handlers {
        @Autowired
        Ledger ledger;

        @FanoutHandler("restores")
        @Transactional
        public void restores(Ordered event) {
            ledger.giveUpOnce("restores", true);
        }

        @FanoutHandler("clears")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void clears(Ordered event) {
            ledger.giveUpOnce("clears", false);
        }

        @FanoutHandler("plain")
        public void plain(Ordered event) {
            ledger.giveUpOnce("plain", true);
        }

        @FanoutHandler("late")
        @Transactional
        public void late(Ordered event) {
            ledger.finishLate("late");
        }

        @FanoutHandler("late-plain")
        public void latePlain(Ordered event) {
            ledger.finishLate("late-plain");
        }
    }

    @Test
    void no_call_is_acknowledged_with_half_of_its_work(TestDatabase database) {
        database.reset();
        database.execute("create table booking (handler text, side text)");
        DataSource pool = database.pool(10);
        new ApplicationContextRunner()
                .withBean(DataSource.class, () -> pool)
                .withPropertyValues("fanout.handler-timeout=2s", "spring.flyway.enabled=false")
                .withUserConfiguration(Ledger.class, Handlers.class)
                .run(context -> {
                    context.getBean(TransactionTemplate.class)
                            .executeWithoutResult(status -> context.publishEvent(new Ordered("1")));
                    await().atMost(TIMEOUT)
                            .until(() -> Applications.engine(context).status().isDrained());

                    assertThat(new JdbcTemplate(pool)
                                    .queryForList(
                                            "select handler || ': ' || string_agg(side, ' ' order by side desc)"
                                                    + " from booking group by handler",
                                            String.class))
                            .containsExactlyInAnyOrder(
                                    "restores: debit credit",
                                    "clears: debit credit",
                                    "plain: debit debit credit",
                                    "late: debit credit",
                                    "late-plain: debit credit");
                    assertThat(context.getBean(Ledger.class).slowCalls).containsExactlyInAnyOrder("late", "late-plain");
                });
    }
}
