// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Counts the reserved items. A plain increment is right, because a transactional handler takes effect exactly once. */
@Component
class Stock {

    private final JdbcTemplate jdbc;

    Stock(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    void reserve(String item) {
        jdbc.update("""
                insert into stock values (?, 1)
                on conflict (item) do update set reserved = stock.reserved + 1
                """, item);
    }
}
