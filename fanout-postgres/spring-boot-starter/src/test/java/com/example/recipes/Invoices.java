// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

@Component
class Invoices {
    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    // snippet: from-modulith
    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    @FanoutHandler("create-invoice") // instead of @ApplicationModuleListener
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void on(OrderCompleted event) {
        jdbc.update("insert into invoice (order_id) values (?)", event.orderId());
    }
    // end
}
