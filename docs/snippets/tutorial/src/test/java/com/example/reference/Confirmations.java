// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;

class Confirmations {
    private final Remote mailer;

    Confirmations(Remote mailer) {
        this.mailer = mailer;
    }

    // snippet: spring-plain-handler
    @FanoutHandler("send-confirmation")
    void confirm(OrderPlaced order) {
        mailer.send(order.customer());
    }
    // end
}
