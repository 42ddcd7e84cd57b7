// SPDX-License-Identifier: Apache-2.0
package com.example;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import java.time.Instant;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/** Places one order through the starter, and exits when its standard input ends. */
@SpringBootApplication
public class Shop {

    public static void main(String[] arguments) throws Exception {
        try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, arguments)) {
            System.out.println("jackson2=" + ClassUtils.isPresent("com.fasterxml.jackson.databind.ObjectMapper", null));
            context.getBean(Orders.class).place("o-1");
            System.in.read();
        }
    }

    record OrderPlaced(String id, Instant at) {}

    @Service
    static class Orders {

        private final JdbcTemplate jdbc;
        private final EventAppender events;

        Orders(JdbcTemplate jdbc, EventAppender events) {
            this.jdbc = jdbc;
            this.events = events;
        }

        @Transactional
        public void place(String id) {
            jdbc.update("insert into orders values (?)", id);
            events.append(Append.to("order", id).event("order.placed", new OrderPlaced(id, Instant.now())));
        }
    }

    @FanoutProjection(name = "order-view", stream = "orders", transactional = true)
    static class OrderView {

        private final JdbcTemplate jdbc;

        OrderView(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @OnEvent("order.placed")
        void placed(OrderPlaced payload, Event event) {
            jdbc.update("insert into order_view values (?)", payload.id());
        }
    }
}
