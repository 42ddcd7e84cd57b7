// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Numbered;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Result;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Shared;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;

/** Two transactional handlers update each order's row, and one of them also calls a partner. */
@FanoutTest
@Tag("long")
class WaitingHandlersTest {

    private static final int ORDERS = 20;
    private static final int SLOW_ORDER = 15;

    static class Totals {
        private final CountDownLatch partnerCalled = new CountDownLatch(1);

        @Autowired
        Workload app;

        CountDownLatch partnerCalled() {
            return partnerCalled;
        }

        @FanoutHandler("totals")
        @Transactional
        void on(Numbered event) throws InterruptedException {
            partnerCalled.await();
            app.add("order " + event.n(), 1);
            app.calls.add("totals " + event.n());
        }
    }

    @Test
    void a_handler_that_waits_for_the_slow_call_of_another_repeats_no_call(TestDatabase database) {
        try (WorkloadRunner runner = new WorkloadRunner(database)) {
            Result result = runner.run(
                    runner.application(Shared.class, 1, false, (app, n) -> {
                                app.add("order " + n, 1);
                                app.calls.add("partner " + n);
                                if (n == SLOW_ORDER) {
                                    app.events
                                            .getBean(Totals.class)
                                            .partnerCalled()
                                            .countDown();
                                    app.work(900);
                                }
                            })
                            .withUserConfiguration(Totals.class),
                    ORDERS);

            assertThat(result.calls()).hasSize(2 * ORDERS).doesNotHaveDuplicates();
            assertThat(result.tables())
                    .filteredOn(row -> row.matches("order \\d+ = 2"))
                    .hasSize(ORDERS);
        }
    }
}
