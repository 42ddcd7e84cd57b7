// SPDX-License-Identifier: Apache-2.0
// snippet: shop-Statements
package com.example.shop;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Statements {
    @FanoutEvent(type = "statement.requested", entity = "statement", id = "id")
    record Requested(String id, String email) {}

    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher publisher;

    Statements(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
        this.jdbc = jdbc;
        this.publisher = publisher;
    }

    @PostMapping("/statements")
    @Transactional
    public void request(Requested statement) {
        publisher.publishEvent(statement);
    }

    @FanoutConsumer("statements")
    void write(Requested statement) {
        var items = jdbc.queryForList(
                "select item from orders where email = ? order by id", String.class, statement.email());
        System.out.println("Statement " + statement.id() + ": " + items);
    }
}
// end
