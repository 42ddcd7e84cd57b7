// SPDX-License-Identifier: Apache-2.0
package com.example.charges;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks how many cards the manual's handler charges at a time. */
@FanoutTest
@Tag("long")
class ChargesAtOnceTest {

    private static final Object[] ORDERS = {
        new OrderPlaced("1", 1), new OrderPlaced("2", 2), new OrderPlaced("3", 3), new OrderPlaced("4", 4)
    };

    private final AtomicInteger running = new AtomicInteger();
    private final AtomicInteger most = new AtomicInteger();
    private final AtomicInteger charged = new AtomicInteger();

    @Test
    void the_handler_charges_one_card_at_a_time(TestDatabase database) {
        assertThat(mostCallsAtOnce(database, Charges.class, Duration.ofMillis(300)))
                .isEqualTo(1);
    }

    @Test
    void a_concurrency_of_four_charges_four_cards_at_once(TestDatabase database) {
        assertThat(mostCallsAtOnce(database, ParallelCharges.class, Duration.ofSeconds(30)))
                .isEqualTo(4);
    }

    /** Each charge waits until all four have begun, but at most for {@code patience}. */
    private int mostCallsAtOnce(TestDatabase database, Class<?> handler, Duration patience) {
        database.reset();
        database.execute("create table orders (id text primary key, state text, cause text)");
        var begun = new CountDownLatch(ORDERS.length);
        Payments payments = new Payments() {
            @Override
            public void charge(long cents, String key) {
                most.accumulateAndGet(running.incrementAndGet(), Math::max);
                begun.countDown();
                try {
                    var _ = begun.await(patience.toMillis(), TimeUnit.MILLISECONDS);
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
                running.decrementAndGet();
                charged.incrementAndGet();
            }

            @Override
            public void cancel(String key) {}
        };
        try (var application = Applications.of(database, handler)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("payments", payments))
                .run()) {
            publish(application, ORDERS);
            await().atMost(PATIENCE).until(() -> charged.get() == ORDERS.length);
        }
        return most.get();
    }
}
