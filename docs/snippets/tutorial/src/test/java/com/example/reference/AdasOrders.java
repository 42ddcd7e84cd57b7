// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;

// snippet: spring-filter
@FanoutProjection(name = "adas-orders", filter = """
        {"where": {"payload.customer": "ada"}}""")
record AdasOrders(SearchIndex index) {

    @OnEvent
    void put(OrderPlaced order) {
        index.put(order.id(), order);
    }
}
// end
