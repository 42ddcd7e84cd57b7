// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.time.Duration;
import java.time.Instant;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-expire-checkout
@Service
class Checkout {
    @FanoutEvent(type = "order.expired", entity = "order", id = "id")
    record Expired(String id) {}

    private final JdbcTemplate jdbc;
    private final EventAppender events;

    Checkout(JdbcTemplate jdbc, EventAppender events) {
        this.jdbc = jdbc;
        this.events = events;
    }

    @Transactional
    public void reserve(String id) {
        jdbc.update("insert into reservation values (?)", id);
        Instant deadline = Instant.now().plus(Duration.ofMinutes(30));
        events.schedule("expire/" + id, deadline, new Expired(id));
    }

    @Transactional
    public void pay(String id) {
        if (!events.cancel("expire/" + id)) {
            throw new IllegalStateException("order " + id + " is not waiting for payment");
        }
        // Save the payment here.
    }

    @FanoutHandler("reservations")
    @Transactional
    void release(Expired order) {
        jdbc.update("delete from reservation where order_id = ?", order.id());
    }
}
// end
