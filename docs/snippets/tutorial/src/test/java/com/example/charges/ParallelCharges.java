// SPDX-License-Identifier: Apache-2.0
package com.example.charges;

import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.transaction.annotation.Transactional;

class ParallelCharges {
    private final Payments payments;

    ParallelCharges(Payments payments) {
        this.payments = payments;
    }

    @FanoutHandler(value = "charge", maxAttempts = "3", concurrency = "4")
    @Transactional
    public void charge(OrderPlaced order) {
        payments.charge(order.cents(), "charge-" + order.id());
    }
}
