// SPDX-License-Identifier: Apache-2.0
// snippet: shop-CustomerTotals
package com.example.shop;

import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class CustomerTotals {
    private final JdbcTemplate jdbc;

    CustomerTotals(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutHandler(value = "totals", tables = "customer_total")
    @Transactional
    void add(Orders.Placed order) {
        jdbc.update("""
                insert into customer_total values (?, ?)
                on conflict (email) do update set cents = customer_total.cents + excluded.cents
                """, order.email(), order.cents());
    }

    @GetMapping("/totals")
    List<Map<String, Object>> totals() {
        return jdbc.queryForList("select email, cents from customer_total order by cents desc");
    }
}
// end
