// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.examples.springshop.Orders.OrderPlaced;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** A read model of the orders per item. Its handler names its table, so fanout can rebuild it while it serves. */
@Service
class Sales {

    record Total(String item, long orders) {}

    private final JdbcClient jdbc;

    Sales(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutHandler(value = "sales", tables = "sale")
    @Transactional
    void add(OrderPlaced order) {
        jdbc.sql("insert into sale values (?, 1) on conflict (item) do update set orders = sale.orders + 1")
                .param(order.item())
                .update();
    }

    List<Total> totals() {
        return jdbc.sql("select item, orders from sale order by item")
                .query(Total.class)
                .list();
    }
}
