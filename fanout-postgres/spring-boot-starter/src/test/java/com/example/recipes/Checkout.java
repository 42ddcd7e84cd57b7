// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import java.time.Duration;
import java.time.Instant;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-expire-checkout
@Service
class Checkout {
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
        events.schedule("expire/" + id, deadline, Append.to("order", id).event("order.expired", null));
    }

    @Transactional
    public void pay(String id) {
        if (!events.cancel("expire/" + id)) {
            throw new IllegalStateException("order " + id + " is not waiting for payment");
        }
        events.append(Append.to("order", id).event("order.confirmed", null));
    }
}
// end
