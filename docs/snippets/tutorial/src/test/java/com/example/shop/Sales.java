// SPDX-License-Identifier: Apache-2.0
// snippet: shop-Sales
package com.example.shop;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import java.util.Map;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
@Transactional
class Sales {
    @FanoutEvent(type = "customer.moved", entity = "customer", id = "email")
    record Moved(String email, String country) {}

    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher events;

    Sales(JdbcTemplate jdbc, ApplicationEventPublisher events) {
        this.jdbc = jdbc;
        this.events = events;
    }

    @PostMapping("/moves")
    void move(Moved customer) {
        events.publishEvent(customer);
    }

    @FanoutHandler(value = "sales", tables = "residence, sale")
    void locate(Moved customer) {
        jdbc.update("""
                insert into residence values (?, ?)
                on conflict (email) do update set country = excluded.country
                """, customer.email(), customer.country());
    }

    @FanoutHandler("sales")
    void add(Orders.Placed order) {
        jdbc.update("""
                insert into sale values (?, (select country from residence where email = ?), ?)
                on conflict (order_id) do update set country = excluded.country, cents = excluded.cents
                """, order.id(), order.email(), order.cents());
    }

    @GetMapping("/sales")
    List<Map<String, Object>> byCountry() {
        return jdbc.queryForList("select country, sum(cents) from sale group by country order by country");
    }
}
// end
