// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import java.sql.Timestamp;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Stores the number of orders. A crash can repeat a run, so the due time is the report's key. */
@Component
class Reports {

    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    private final JdbcTemplate jdbc;

    Reports(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    void write(Instant dueAt) {
        jdbc.update("insert into report select ?, count(*) from orders on conflict do nothing", Timestamp.from(dueAt));
        LOG.info("Wrote the report of {}", dueAt);
    }
}
