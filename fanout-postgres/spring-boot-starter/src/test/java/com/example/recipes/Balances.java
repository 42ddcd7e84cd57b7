// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-balances
@Component
class Balances {
    private final JdbcTemplate jdbc;

    Balances(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutHandler("balances")
    @Transactional
    void add(PaymentInbox.Payment payment) {
        jdbc.update("""
                insert into balance values (?, ?)
                on conflict (order_id) do update set cents = balance.cents + excluded.cents
                """, payment.orderId(), payment.cents());
    }
}
// end
