// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;

class Reviews {
    private final Remote mailer;

    Reviews(Remote mailer) {
        this.mailer = mailer;
    }

    // snippet: spring-delay
    @FanoutHandler(value = "ask-for-review", delay = "3d")
    void ask(OrderPlaced order) {
        mailer.send(order.customer());
    }
    // end
}
