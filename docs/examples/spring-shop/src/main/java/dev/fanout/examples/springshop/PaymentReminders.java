// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Records a reminder for each order that is still unpaid after a delay. The delay survives restarts and needs no scheduler. */
@FanoutProjection(name = "payment-reminders", transactional = true, delay = "${shop.reminder-delay}")
class PaymentReminders {

    record Reminder(long orderId, String customer) {}

    private final OrderRepository orders;
    private final JdbcClient jdbc;

    PaymentReminders(OrderRepository orders, JdbcClient jdbc) {
        this.orders = orders;
        this.jdbc = jdbc;
    }

    @OnEvent
    void remindIfUnpaid(OrderPlaced placed) {
        // The payload is as old as the delay, so read the order's current state.
        if (!orders.findById(placed.orderId()).orElseThrow().isPaid()) {
            jdbc.sql("insert into reminder (order_id, customer) values (:orderId, :customer)")
                    .paramSource(placed)
                    .update();
        }
    }

    List<Reminder> findAll() {
        return jdbc.sql("select order_id, customer from reminder order by order_id")
                .query(Reminder.class)
                .list();
    }
}
