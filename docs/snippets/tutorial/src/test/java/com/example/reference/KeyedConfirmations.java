// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutHandler;

class KeyedConfirmations {
    private final Remote mailer;

    KeyedConfirmations(Remote mailer) {
        this.mailer = mailer;
    }

    // snippet: spring-event-parameter
    @FanoutHandler("send-receipt")
    void send(OrderPlaced order, Event event) {
        mailer.send(order.customer(), event.id()); // the idempotency key
    }
    // end
}
