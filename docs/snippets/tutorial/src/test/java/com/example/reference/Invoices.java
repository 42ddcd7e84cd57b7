// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutConsumer;
import org.springframework.stereotype.Component;

// snippet: spring-consumer
@Component
record Invoices(Renderer renderer) {

    @FanoutConsumer("invoices")
    void render(OrderPlaced order) {
        renderer.render(order.id());
    }
}
// end
