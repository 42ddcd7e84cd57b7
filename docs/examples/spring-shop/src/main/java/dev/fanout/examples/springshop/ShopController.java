// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.examples.springshop.Orders.OrderPlaced;
import java.util.List;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The shop's HTTP API. A request only stores its change and its event, and everything else follows the commit. */
@RestController
class ShopController {

    record Checkout(String id, String email, String item, String card) {
        Checkout {
            Assert.hasText(id, "id is required");
            Assert.hasText(email, "email is required");
            Assert.hasText(item, "item is required");
            Assert.hasText(card, "card is required");
        }
    }

    private final Orders orders;
    private final Sales sales;
    private final ApplicationEventPublisher publisher;

    ShopController(Orders orders, Sales sales, ApplicationEventPublisher publisher) {
        this.orders = orders;
        this.sales = sales;
        this.publisher = publisher;
    }

    @PostMapping("/orders")
    @Transactional
    void checkOut(@RequestBody Checkout checkout) {
        orders.place(new OrderPlaced(checkout.id(), checkout.email(), checkout.item()));
        // Stands for a payment. The exception rolls back the order and its event.
        if (checkout.card().equals("expired")) {
            throw new ResponseStatusException(HttpStatus.PAYMENT_REQUIRED, "The card has expired");
        }
    }

    @PostMapping("/exports/{id}")
    @Transactional
    void export(@PathVariable String id) {
        publisher.publishEvent(new Exports.Requested(id));
    }

    @GetMapping("/sales")
    List<Sales.Total> sales() {
        return sales.totals();
    }

    @ExceptionHandler(DuplicateKeyException.class)
    ProblemDetail duplicate() {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "An order with this id exists");
    }
}
