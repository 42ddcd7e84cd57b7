// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;

class PaymentReceipts {
    private final Remote mailer;

    PaymentReceipts(Remote mailer) {
        this.mailer = mailer;
    }

    // snippet: spring-base-class
    @FanoutEvent(type = "payment.made", entity = "payment", id = "customer")
    static class Payment {
        public String customer = "";
    }

    @FanoutEvent(type = "payment.card", entity = "payment", id = "customer")
    static class CardPayment extends Payment {}

    @FanoutHandler("payment-receipts")
    void send(Payment payment) {
        mailer.send(payment.customer);
    }
    // end
}
