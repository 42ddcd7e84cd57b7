// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.stereotype.Component;

// snippet: recipe-email
@Component
class Confirmations {
    interface Mailer {
        void send(String idempotencyKey, String to, String text);
    }

    private final Mailer mailer;

    Confirmations(Mailer mailer) {
        this.mailer = mailer;
    }

    @FanoutHandler("emails")
    void confirm(Orders.Placed order, Event event) {
        mailer.send("confirmation-" + event.id(), order.email(), "We received order " + order.id());
    }
}
// end
