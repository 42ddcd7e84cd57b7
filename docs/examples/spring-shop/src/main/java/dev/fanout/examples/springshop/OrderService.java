// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.EventAppender;
import jakarta.persistence.EntityNotFoundException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Changes orders. Each change and its event commit in one transaction, or neither does. */
@Service
class OrderService {

    /** The payment came after the deadline. */
    static final class OrderExpiredException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        OrderExpiredException(long id) {
            super("Order " + id + " has expired");
        }
    }

    private final OrderRepository orders;
    private final ApplicationEventPublisher publisher;
    private final EventAppender events;
    private final Duration paymentPeriod;

    OrderService(
            OrderRepository orders,
            ApplicationEventPublisher publisher,
            EventAppender events,
            @Value("${shop.payment-period}") Duration paymentPeriod) {
        this.paymentPeriod = paymentPeriod;
        this.orders = orders;
        this.publisher = publisher;
        this.events = events;
    }

    @Transactional
    long place(String customer, String product, BigDecimal total) {
        OrderPlaced placed = orders.save(new Order(customer, product, total)).placed();
        publisher.publishEvent(placed);
        OrderExpired expiry = new OrderExpired(placed.orderId(), customer, total);
        events.schedule("expire/" + placed.orderId(), Instant.now().plus(paymentPeriod), expiry);
        return placed.orderId();
    }

    @Transactional
    void pay(long id) {
        // The row lock keeps two concurrent payments from appending two events.
        Order order = orders.findForUpdateById(id).orElseThrow(() -> new EntityNotFoundException("No order " + id));
        if (!order.isPaid()) {
            // If the payment and the deadline coincide, either this call or the timer wins.
            if (!events.cancel("expire/" + id)) {
                throw new OrderExpiredException(id);
            }
            publisher.publishEvent(order.pay());
        }
    }
}
