// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

@Component
class Invoices {
    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher publisher;
    private final Push push = new Push();

    Invoices(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
        this.jdbc = jdbc;
        this.publisher = publisher;
    }

    static class Push {
        private final List<String> sent = new CopyOnWriteArrayList<>();

        void send(String message) {
            sent.add(message);
        }
    }

    List<String> pushed() {
        return push.sent;
    }

    // snippet: from-modulith
    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    @FanoutHandler("create-invoice") // instead of @ApplicationModuleListener
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void on(OrderCompleted event) {
        jdbc.update("insert into invoice (order_id) values (?)", event.orderId());
    }
    // end

    // snippet: from-modulith-split
    @FanoutEvent(type = "notification.saved", entity = "order", id = "orderId")
    record NotificationSaved(String orderId, long id) {}

    @FanoutHandler("save-notification")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void save(OrderCompleted event) {
        String sql = "insert into notification (order_id) values (?) returning id";
        long id = jdbc.queryForObject(sql, Long.class, event.orderId());
        publisher.publishEvent(new NotificationSaved(event.orderId(), id));
    }

    @FanoutHandler("push-notification")
    void push(NotificationSaved event) {
        push.send("/notifications/" + event.id());
    }
    // end
}
