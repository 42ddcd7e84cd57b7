// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;

// snippet: spring-consumer
@FanoutConsumer(queue = "invoices", stream = "orders")
record Invoices(Renderer renderer) {

    @OnEvent
    void render(OrderPlaced order) {
        renderer.render(order.id());
    }
}
// end
