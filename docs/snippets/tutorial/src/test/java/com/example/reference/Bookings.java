// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

class Bookings {
    private final JdbcTemplate jdbc;

    Bookings(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    // snippet: spring-transaction-per-event
    @FanoutHandler("bookings")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void book(OrderPlaced order) {
        jdbc.update("insert into booking values (?, ?)", order.id(), order.cents());
    }
    // end
}
