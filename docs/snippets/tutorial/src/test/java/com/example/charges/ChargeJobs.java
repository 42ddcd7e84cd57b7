// SPDX-License-Identifier: Apache-2.0
package com.example.charges;

import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;
import org.springframework.jdbc.core.JdbcTemplate;

/** The example in the Javadoc of {@link Queue.Item#attempt()}. */
@FanoutConsumer(queue = "charges", stream = "order")
class ChargeJobs {
    private final Payments payments;
    private final JdbcTemplate jdbc;

    ChargeJobs(Payments payments, JdbcTemplate jdbc) {
        this.payments = payments;
        this.jdbc = jdbc;
    }

    @OnEvent
    public void charge(OrderPlaced order, Queue.Item item) {
        if (item.attempt() > 3) {
            jdbc.update("update orders set state = 'FAILED' where id = ? and state = 'PLACED'", order.id());
            return;
        }
        payments.charge(order.cents(), "charge-" + order.id()); // the idempotency key
        jdbc.update("update orders set state = 'PAID' where id = ?", order.id());
    }
}
