// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;

// snippet: recipe-search
@FanoutProjection(name = "product-search", stream = "product", transactional = true)
class ProductSearch {
    record Product(String name, String brand) {}

    private final JdbcTemplate jdbc;

    ProductSearch(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent("product.saved")
    void save(Product product, Event event) {
        jdbc.update("""
                insert into product_index values (?, to_tsvector('english', concat_ws(' ', ?::text, ?::text)))
                on conflict (id) do update set words = excluded.words
                """, event.entity().id(), product.name(), product.brand());
    }

    @OnEvent("product.deleted")
    void delete(Event event) {
        jdbc.update("delete from product_index where id = ?", event.entity().id());
    }

    @OnReset
    void reset() {
        jdbc.update("delete from product_index");
    }

    List<String> find(String words) {
        String sql = "select id from product_index where words @@ websearch_to_tsquery('english', ?)";
        return jdbc.queryForList(sql, String.class, words);
    }
}
// end
