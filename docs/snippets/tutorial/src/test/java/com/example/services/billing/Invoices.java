// SPDX-License-Identifier: Apache-2.0
package com.example.services.billing;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

public class Invoices {
    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    // snippet: services-handler
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Order(String id, long cents) {}

    @FanoutHandler("billing-invoices")
    @Transactional
    public void invoice(Order order) {
        jdbc.update("insert into invoice values (?, ?)", order.id(), order.cents());
    }
    // end
}
