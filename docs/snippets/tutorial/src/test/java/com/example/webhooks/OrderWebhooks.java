// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;
import java.util.Map;

// snippet: webhook-consumer
@FanoutConsumer(
        value = "webhooks",
        instance = FanoutConsumer.ALL_INSTANCES,
        concurrency = "16",
        backOffByInstance = true)
record OrderWebhooks(Webhooks webhooks) {
    @OnEvent
    Outcome on(Placed order, Queue.Item item) throws Exception {
        return webhooks.send(item, Map.of("id", order.id(), "total_cents", order.cents()));
    }

    @OnEvent
    Outcome on(Deleted order, Queue.Item item) throws Exception {
        return webhooks.send(item, Map.of("id", order.id()));
    }
}
// end
