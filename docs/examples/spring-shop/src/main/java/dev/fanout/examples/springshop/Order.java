// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.math.BigDecimal;

@Entity
@Table(name = "orders")
@SuppressWarnings("NullAway.Init") // JPA sets the fields.
class Order {

    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    private Long id;

    private String customer;
    private String product;
    private BigDecimal total;
    private boolean paid;

    protected Order() {}

    Order(String customer, String product, BigDecimal total) {
        this.customer = customer;
        this.product = product;
        this.total = total;
    }

    boolean isPaid() {
        return paid;
    }

    OrderPlaced placed() {
        return new OrderPlaced(id, customer, product, total);
    }

    OrderPaid pay() {
        paid = true;
        return new OrderPaid(id, customer, total);
    }
}
