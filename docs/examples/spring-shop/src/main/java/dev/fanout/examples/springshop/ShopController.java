// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import jakarta.persistence.EntityNotFoundException;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Writes go to the orders. Reads come from the projections, which follow shortly after the commit. */
@RestController
class ShopController {

    record NewOrder(String customer, String product, BigDecimal total) {
        NewOrder {
            Assert.hasText(customer, "customer is required");
            Assert.hasText(product, "product is required");
            Assert.isTrue(total != null && total.signum() > 0, "total must be positive");
        }
    }

    private final OrderService orders;
    private final CustomerSummaries summaries;
    private final OrderSearch search;
    private final PaymentReminders reminders;
    private final Invoices invoices;

    ShopController(
            OrderService orders,
            CustomerSummaries summaries,
            OrderSearch search,
            PaymentReminders reminders,
            Invoices invoices) {
        this.orders = orders;
        this.summaries = summaries;
        this.search = search;
        this.reminders = reminders;
        this.invoices = invoices;
    }

    @PostMapping("/orders")
    @ResponseStatus(HttpStatus.CREATED)
    Map<String, Long> place(@RequestBody NewOrder order) {
        return Map.of("orderId", orders.place(order.customer(), order.product(), order.total()));
    }

    @PostMapping("/orders/{id}/payment")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void pay(@PathVariable long id) {
        orders.pay(id);
    }

    @GetMapping("/customers/{customer}")
    ResponseEntity<CustomerSummaries.Summary> summary(@PathVariable String customer) {
        return ResponseEntity.of(summaries.find(customer));
    }

    @GetMapping("/search")
    List<OrderSearch.Hit> search(@RequestParam String q) throws IOException {
        return search.find(q);
    }

    @GetMapping("/reminders")
    List<PaymentReminders.Reminder> reminders() {
        return reminders.findAll();
    }

    @PutMapping("/customers/{customer}/credit-limit")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void setCreditLimit(@PathVariable String customer, @RequestParam BigDecimal amount) {
        invoices.setCreditLimit(customer, amount);
    }

    @GetMapping("/invoices")
    List<Invoices.Invoice> invoices() {
        return invoices.findAll();
    }

    @ExceptionHandler
    ProblemDetail notFound(EntityNotFoundException e) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.NOT_FOUND, e.getMessage());
    }

    @ExceptionHandler
    ProblemDetail expired(OrderService.OrderExpiredException e) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, e.getMessage());
    }
}
