// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import org.springframework.jdbc.core.JdbcTemplate;

// snippet: from-modulith
@FanoutProjection(name = "invoices", stream = "orders", transactional = true)
class Invoices {
    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent // instead of @ApplicationModuleListener
    void on(OrderCompleted event) {
        jdbc.update("insert into invoice (order_id) values (?)", event.orderId());
    }
}
// end
