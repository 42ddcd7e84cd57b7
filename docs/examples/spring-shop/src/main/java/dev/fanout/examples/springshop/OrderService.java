// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import jakarta.persistence.EntityNotFoundException;
import java.math.BigDecimal;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Changes orders. Each change and its event commit in one transaction, or neither does. */
@Service
class OrderService {

    private final OrderRepository orders;
    private final EventAppender events;

    OrderService(OrderRepository orders, EventAppender events) {
        this.orders = orders;
        this.events = events;
    }

    @Transactional
    long place(String customer, String product, BigDecimal total) {
        OrderPlaced placed = orders.save(new Order(customer, product, total)).placed();
        events.append(Append.to("order", Long.toString(placed.orderId())).event("order.placed", placed));
        return placed.orderId();
    }

    @Transactional
    void pay(long id) {
        // The row lock keeps two concurrent payments from appending two events.
        Order order = orders.findForUpdateById(id).orElseThrow(() -> new EntityNotFoundException("No order " + id));
        if (!order.isPaid()) {
            OrderPaid paid = order.pay();
            events.append(Append.to("order", Long.toString(id)).event("order.paid", paid));
        }
    }
}
