// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-inbox
@Service
class PaymentInbox {
    @FanoutEvent(type = "order.paid", entity = "order", id = "orderId")
    record Payment(String orderId, long cents) {}

    private final EventAppender events;

    PaymentInbox(EventAppender events) {
        this.events = events;
    }

    @Transactional
    public void receive(String messageId, Payment payment) {
        events.append(Append.to("order", payment.orderId()).key(messageId).event("order.paid", payment));
    }
}
// end
