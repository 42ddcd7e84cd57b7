// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-inbox
@Service
class PaymentInbox {
    @FanoutEvent(type = "order.paid", entity = "order", id = "orderId", key = "messageId")
    record Payment(String messageId, String orderId, long cents) {}

    private final ApplicationEventPublisher events;

    PaymentInbox(ApplicationEventPublisher events) {
        this.events = events;
    }

    @Transactional
    public void receive(Payment payment) {
        events.publishEvent(payment);
    }
}
// end
