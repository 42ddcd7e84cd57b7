// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-orders
@Service
class Orders {
    record Placed(String id, String email) {}

    private final EventAppender events;

    Orders(EventAppender events) {
        this.events = events;
    }

    @Transactional
    public void place(String id, String email) {
        // Save the order here.
        events.append(Append.to("order", id).event("order.placed", new Placed(id, email)));
    }
}
// end
