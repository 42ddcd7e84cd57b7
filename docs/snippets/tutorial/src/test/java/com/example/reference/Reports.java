// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

class Reports {
    private final JdbcTemplate reporting;

    Reports(JdbcTemplate reporting) {
        this.reporting = reporting;
    }

    // snippet: spring-other-manager
    @FanoutHandler("report")
    @Transactional("reporting")
    public void add(OrderPlaced order, Event event) {
        reporting.update("insert into sale values (?, ?) on conflict do nothing", event.id(), order.cents());
    }
    // end
}
