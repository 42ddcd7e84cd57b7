// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Writes an order's invoice. A crash can repeat the job, so a second call changes nothing. */
@Component
class InvoiceRenderer {

    private final JdbcTemplate jdbc;

    InvoiceRenderer(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    void render(String orderId) {
        jdbc.update("""
                insert into invoice
                select id, format('Invoice for order %s, to %s', id, email) from orders where id = ?
                on conflict do nothing
                """, orderId);
    }
}
