// SPDX-License-Identifier: Apache-2.0
// snippet: shop-Sales
package com.example.shop;

import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class Sales {
    private final JdbcTemplate jdbc;

    Sales(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutHandler("sales")
    @Transactional
    void add(Orders.Placed order) {
        jdbc.update("insert into sale values (?, ?)", order.item(), order.cents());
    }

    @OnReset("sales")
    void reset() {
        jdbc.update("delete from sale");
    }
}
// end
