// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import org.springframework.jdbc.core.JdbcTemplate;

// snippet: recipe-balances
@FanoutProjection(name = "balances", stream = "orders", transactional = true)
class Balances {
    private final JdbcTemplate jdbc;

    Balances(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent("order.paid")
    void add(PaymentInbox.Payment payment) {
        jdbc.update("""
                insert into balance values (?, ?)
                on conflict (order_id) do update set cents = balance.cents + excluded.cents
                """, payment.orderId(), payment.cents());
    }
}
// end
