// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Stores an order with its event. After the commit, two independent handlers send the mail and reserve the item. */
@Service
class Orders {

    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher publisher;
    private final Mailer mailer;
    private final Stock stock;

    Orders(JdbcTemplate jdbc, ApplicationEventPublisher publisher, Mailer mailer, Stock stock) {
        this.jdbc = jdbc;
        this.publisher = publisher;
        this.mailer = mailer;
        this.stock = stock;
    }

    // snippet: spring-handler
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(String id, String email, String item) {}

    @Transactional
    public void place(OrderPlaced order) {
        jdbc.update("insert into orders values (?, ?)", order.id(), order.email());
        publisher.publishEvent(order);
    }

    @FanoutHandler("send-confirmation")
    void confirm(OrderPlaced order) {
        mailer.send(order.email());
    }
    // end

    // snippet: readme-transactional
    @FanoutHandler("reserve-stock")
    @Transactional
    void reserve(OrderPlaced order) {
        stock.reserve(order.item());
    }
    // end
}
