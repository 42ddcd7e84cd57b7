// SPDX-License-Identifier: Apache-2.0
package com.example.queues;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the handler of scaling.md. */
@FanoutTest
@Tag("long")
class ScalingPageTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(String id) {}

    static class Mails {
        private final CountDownLatch eightCalls = new CountDownLatch(8);
        final AtomicInteger concurrent = new AtomicInteger();

        // snippet: spring-scaled-handler
        @FanoutHandler(value = "mail", concurrency = "${mail.calls:8}")
        // end
        void send(OrderPlaced order) throws InterruptedException {
            eightCalls.countDown();
            if (eightCalls.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                concurrent.incrementAndGet();
            }
        }
    }

    @Test
    void the_handler_makes_eight_calls_at_a_time(TestDatabase database) {
        try (var application = Applications.of(database, Mails.class).run()) {
            publish(
                    application,
                    IntStream.range(0, 8)
                            .mapToObj(id -> new OrderPlaced("" + id))
                            .toArray());

            await().atMost(PATIENCE)
                    .until(() -> application.getBean(Mails.class).concurrent.get() == 8);
        }
    }
}
