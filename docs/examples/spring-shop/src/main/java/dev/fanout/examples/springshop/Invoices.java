// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.examples.springshop.Orders.OrderPlaced;
import dev.fanout.spring.boot.FanoutConsumer;
import org.springframework.stereotype.Component;

/** Runs a job for each order, on any replica. */
@Component
record Invoices(InvoiceRenderer renderer) {

    // snippet: readme-job
    @FanoutConsumer("invoices")
    void render(OrderPlaced order) {
        renderer.render(order.id());
    }
    // end
}
