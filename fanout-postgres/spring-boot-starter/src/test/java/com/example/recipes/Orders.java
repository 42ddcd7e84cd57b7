// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Publishes the event of the tutorial's first chapter, which the recipes handle. */
@Service
class Orders {
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, String email, String item, int cents) {}

    private final ApplicationEventPublisher events;

    Orders(ApplicationEventPublisher events) {
        this.events = events;
    }

    @Transactional
    public void place(String id, String email) {
        events.publishEvent(new Placed(id, email, "teapot", 2500));
    }
}
