// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import java.math.BigDecimal;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Writes an invoice for each order. An order above the customer's credit limit is parked until an operator requeues it. */
@FanoutProjection(name = "invoices", transactional = true)
class Invoices {

    record Invoice(long orderId, BigDecimal total) {}

    private static final BigDecimal DEFAULT_LIMIT = new BigDecimal(1000);

    private final JdbcClient jdbc;

    Invoices(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent
    Outcome placed(OrderPlaced order) {
        BigDecimal limit = jdbc.sql("select amount from credit_limit where customer = ?")
                .param(order.customer())
                .query(BigDecimal.class)
                .optional()
                .orElse(DEFAULT_LIMIT);
        if (order.total().compareTo(limit) > 0) {
            // A retry cannot help, so park at once. Other orders continue.
            return Outcome.park("the total exceeds the credit limit of " + limit);
        }
        jdbc.sql("insert into invoice (order_id, total) values (:orderId, :total)")
                .paramSource(order)
                .update();
        return Outcome.applied();
    }

    void setCreditLimit(String customer, BigDecimal amount) {
        jdbc.sql("""
                insert into credit_limit (customer, amount) values (?, ?)
                on conflict (customer) do update set amount = excluded.amount
                """).params(customer, amount).update();
    }

    List<Invoice> findAll() {
        return jdbc.sql("select order_id, total from invoice order by order_id")
                .query(Invoice.class)
                .list();
    }
}
