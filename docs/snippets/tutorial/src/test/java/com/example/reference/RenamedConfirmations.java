// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutHandler;

class RenamedConfirmations {
    private final Remote mailer;

    RenamedConfirmations(Remote mailer) {
        this.mailer = mailer;
    }

    // snippet: spring-renamed
    @FanoutHandler(value = "order-mails", renamedFrom = "send-confirmation")
    void confirm(OrderPlaced order) {
        mailer.send(order.customer());
    }
    // end
}
