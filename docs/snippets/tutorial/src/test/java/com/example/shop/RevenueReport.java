// SPDX-License-Identifier: Apache-2.0
// snippet: shop-RevenueReport
package com.example.shop;

import dev.fanout.spring.boot.FanoutScheduled;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

@Component
class RevenueReport {
    private final JdbcTemplate jdbc;

    RevenueReport(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutScheduled(name = "revenue", cron = "0 30 2 * * *", zone = "UTC")
    void print() {
        System.out.println("Revenue: " + jdbc.queryForObject("select sum(cents) from orders", Long.class));
    }
}
// end
