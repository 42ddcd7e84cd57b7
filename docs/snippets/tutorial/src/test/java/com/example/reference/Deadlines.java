// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import java.time.Duration;
import java.time.Instant;
import org.springframework.transaction.annotation.Transactional;

class Deadlines {
    private final EventAppender events;

    Deadlines(EventAppender events) {
        this.events = events;
    }

    // snippet: spring-timer
    @FanoutEvent(type = "order.expired", entity = "order", id = "id")
    record OrderExpired(String id) {}

    @Transactional
    public void reserve(String id) {
        events.schedule("expire/" + id, Instant.now().plus(Duration.ofMinutes(30)), new OrderExpired(id));
    }

    @Transactional
    public void pay(String id) {
        if (!events.cancel("expire/" + id)) {
            throw new IllegalStateException("the order has expired"); // rolls back
        }
    }
    // end
}
