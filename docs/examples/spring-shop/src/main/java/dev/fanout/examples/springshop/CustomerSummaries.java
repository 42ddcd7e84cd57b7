// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import java.math.BigDecimal;
import java.util.Optional;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * A read model in the same database. Its statements commit with fanout's checkpoint, so each event takes effect exactly once and
 * plain increments are safe.
 */
@FanoutProjection(name = "customer-summaries", transactional = true)
class CustomerSummaries {

    record Summary(String customer, int orders, BigDecimal unpaid) {}

    private final JdbcClient jdbc;

    CustomerSummaries(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @OnEvent
    void placed(OrderPlaced order) {
        jdbc.sql("""
                insert into customer_summary as s (customer, orders, unpaid) values (:customer, 1, :total)
                on conflict (customer) do update set orders = s.orders + 1, unpaid = s.unpaid + :total
                """).paramSource(order).update();
    }

    /** An order's events arrive in order, so the customer's row exists. */
    @OnEvent
    void paid(OrderPaid order) {
        jdbc.sql("update customer_summary set unpaid = unpaid - :total where customer = :customer")
                .paramSource(order)
                .update();
    }

    @OnEvent
    void expired(OrderExpired order) {
        jdbc.sql("update customer_summary set unpaid = unpaid - :total where customer = :customer")
                .paramSource(order)
                .update();
    }

    /** Called before a rebuild replays the history. */
    @OnReset
    void reset() {
        jdbc.sql("delete from customer_summary").update();
    }

    Optional<Summary> find(String customer) {
        return jdbc.sql("select customer, orders, unpaid from customer_summary where customer = ?")
                .param(customer)
                .query(Summary.class)
                .optional();
    }
}
