// SPDX-License-Identifier: Apache-2.0
// snippet: shop-ProductSearch
package com.example.shop;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
@Transactional
class ProductSearch {
    @FanoutEvent(type = "product.saved", entity = "product")
    record Saved(String name, String brand) {}

    @FanoutEvent(type = "product.deleted", entity = "product")
    record Deleted() {}

    private final JdbcTemplate jdbc;

    ProductSearch(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutHandler(value = "search", tables = "product_index")
    void save(Saved product, Event event) {
        jdbc.update("""
                insert into product_index values (?, concat_ws(' ', ?::text, ?::text))
                on conflict (id) do update set title = excluded.title
                """, event.entity().id(), product.brand(), product.name());
    }

    @FanoutHandler("search")
    void delete(Deleted noPayload, Event event) {
        jdbc.update("delete from product_index where id = ?", event.entity().id());
    }

    @GetMapping("/search")
    List<String> search(@RequestParam("q") String words) {
        return jdbc.queryForList("""
                select title from product_index
                 where to_tsvector('english', title) @@ websearch_to_tsquery('english', ?) order by title
                """, String.class, words);
    }
}
// end
