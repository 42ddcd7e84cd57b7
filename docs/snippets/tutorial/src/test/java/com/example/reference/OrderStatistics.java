// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;
import java.util.concurrent.atomic.LongAdder;

class OrderStatistics {
    final LongAdder orders = new LongAdder();

    // snippet: spring-drop-behind
    @FanoutHandler(value = "statistics", dropBehind = true)
    void count(OrderPlaced order) {
        orders.increment();
    }
    // end
}
