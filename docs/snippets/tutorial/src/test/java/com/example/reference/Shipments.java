// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;

class Shipments {
    private final Remote warehouse;

    Shipments(Remote warehouse) {
        this.warehouse = warehouse;
    }

    // snippet: spring-rate-limited
    @FanoutHandler("warehouse")
    void ship(OrderPlaced order) {
        warehouse.ship(order.id());
    }
    // end
}
