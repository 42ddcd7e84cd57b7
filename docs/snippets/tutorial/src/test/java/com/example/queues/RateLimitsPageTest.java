// SPDX-License-Identifier: Apache-2.0
package com.example.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the queue's example of rate-limits.md. */
@FanoutTest
@Tag("long")
class RateLimitsPageTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(String id) {}

    static class Webhooks {
        // snippet: spring-consumer-rate
        @FanoutConsumer(value = "webhooks", rate = "100/min")
        // end
        void send(OrderPlaced order) {}
    }

    @Test
    void the_attribute_limits_the_queues_instances(TestDatabase database) {
        try (var application = Applications.of(database, Webhooks.class).run()) {
            RateLimits limits = application.getBean(Fanout.class).rateLimits();
            await().atMost(Applications.PATIENCE).until(() -> !limits.list().isEmpty());

            assertThat(limits.list())
                    .extracting(
                            limit -> limit.target().child(),
                            limit -> limit.target().scope(),
                            RateLimits.Limit::rate)
                    .containsOnly(tuple("webhooks", RateLimits.Scope.INSTANCE, Rate.perMinute(100)));
        }
    }
}
