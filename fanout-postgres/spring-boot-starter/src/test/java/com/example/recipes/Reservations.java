// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import org.springframework.jdbc.core.JdbcTemplate;

// snippet: recipe-expire-release
@FanoutProjection(name = "reservations", stream = "orders", transactional = true)
class Reservations {
    private final JdbcTemplate jdbc;

    Reservations(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent("order.expired")
    void release(Event event) {
        jdbc.update("delete from reservation where order_id = ?", event.entity().id());
    }
}
// end
