// SPDX-License-Identifier: Apache-2.0
package com.example.revenue;

import com.example.revenue.Events.OrderDeleted;
import com.example.revenue.Events.OrderSaved;
import com.example.revenue.Events.ProductSaved;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** The read model of the recipe, with its import. */
@Component
class Revenue {
    private final JdbcTemplate jdbc;

    Revenue(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    // snippet: revenue-handler
    @Transactional
    @FanoutHandler(value = "revenue", tables = "product_category, revenue")
    public void on(ProductSaved product) {
        jdbc.update("""
                insert into product_category values (?, ?)
                on conflict (product_id) do update set category = excluded.category
                """, product.id(), product.category());
    }

    @Transactional
    @FanoutHandler("revenue")
    public void on(OrderSaved order) {
        jdbc.update("""
                insert into revenue values (?, (select category from product_category where product_id = ?), ?)
                on conflict (order_id) do update set category = excluded.category, cents = excluded.cents
                """, order.id(), order.productId(), order.cents());
    }

    @Transactional
    @FanoutHandler("revenue")
    public void on(OrderDeleted order) {
        jdbc.update("delete from revenue where order_id = ?", order.id());
    }
    // end

    // snippet: revenue-import
    @FanoutEvent(type = "product.imported", entity = "product", id = "id")
    record ProductImported(long id, String category) {}

    @FanoutEvent(type = "order.imported", entity = "order", id = "id")
    record OrderImported(long id, long productId, int cents) {}

    @Transactional
    @FanoutHandler("revenue")
    public void onImport(ProductImported product) {
        on(new ProductSaved(product.id(), product.category()));
    }

    @Transactional
    @FanoutHandler("revenue")
    public void onImport(OrderImported order) {
        on(new OrderSaved(order.id(), order.productId(), order.cents()));
    }
    // end
}
