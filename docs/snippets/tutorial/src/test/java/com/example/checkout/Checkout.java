// SPDX-License-Identifier: Apache-2.0
package com.example.checkout;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.CommittedAppends;
import java.sql.Connection;
import java.time.Duration;
import org.springframework.jdbc.core.JdbcTemplate;

class Checkout {
    private final Orders orders;
    private final Fanout<Connection> fanout;
    private final JdbcTemplate jdbc;

    Checkout(Orders orders, Fanout<Connection> fanout, JdbcTemplate jdbc) {
        this.orders = orders;
        this.fanout = fanout;
        this.jdbc = jdbc;
    }

    // snippet: await-published
    long placeAndReturnTotal(String id, long cents) {
        try (var committed = CommittedAppends.collect()) {
            orders.place(id, cents); // a @Transactional method that calls publishEvent
            Applied result = fanout.awaitApplied("totals", Duration.ofSeconds(1), committed.list());
            if (result != Applied.APPLIED) {
                return orders.totalFromOrders(); // the read model lacks the order
            }
            // Query the values. A JPA entity that this request has already loaded keeps its old state.
            return jdbc.queryForObject("select cents from total", Long.class);
        }
    }
    // end

    // snippet: published-token
    String placeAndReturnToken(String id, long cents) {
        try (var committed = CommittedAppends.collect()) {
            orders.place(id, cents);
            return committed.list().get(0).token();
        }
    }
    // end
}
