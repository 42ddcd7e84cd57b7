// SPDX-License-Identifier: Apache-2.0
package com.example.demo;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@SpringBootApplication
public class DemoApplication {

    public static void main(String[] args) {
        SpringApplication.run(DemoApplication.class, args)
                .getBean(Shop.class)
                .place(new Shop.OrderPlaced("42", "ada@example.com", "teapot"));
    }

    @Component
    static class Shop {
        private final ApplicationEventPublisher publisher;
        private final JdbcTemplate jdbc;
        private final Mailer mailer = new Mailer();
        private final Stock stock = new Stock();

        Shop(ApplicationEventPublisher publisher, JdbcTemplate jdbc) {
            this.publisher = publisher;
            this.jdbc = jdbc;
        }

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

        @FanoutHandler("reserve-stock")
        @Transactional
        void reserve(OrderPlaced order) {
            stock.reserve(order.item());
        }
    }

    static class Mailer {
        void send(String email) {
            System.out.println("Mailed: " + email);
        }
    }

    static class Stock {
        void reserve(String item) {
            System.out.println(
                    "Reserved: " + item + " in " + TransactionSynchronizationManager.getCurrentTransactionName());
        }
    }
}
