// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

class Orders {
    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher publisher;

    Orders(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
        this.jdbc = jdbc;
        this.publisher = publisher;
    }

    // snippet: spring-publish
    @Transactional
    public void place(OrderPlaced order) {
        jdbc.update("insert into orders values (?, ?)", order.id(), order.customer());
        publisher.publishEvent(order);
    }
    // end
}
