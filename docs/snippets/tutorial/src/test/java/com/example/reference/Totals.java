// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

class Totals {
    private final JdbcTemplate jdbc;

    Totals(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    // snippet: spring-transactional-handler
    @FanoutHandler("totals")
    @Transactional
    public void add(OrderPlaced order) {
        jdbc.update(
                "insert into total values (?, ?) on conflict (customer)"
                        + " do update set cents = total.cents + excluded.cents",
                order.customer(),
                order.cents());
    }
    // end

    // snippet: spring-reset-totals
    @OnReset("totals")
    public void reset() {
        jdbc.update("delete from total");
    }
    // end
}
