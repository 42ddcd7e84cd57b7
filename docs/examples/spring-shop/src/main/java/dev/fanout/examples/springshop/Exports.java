// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** A long job. It commits ten lines at a time, so after a crash another replica continues behind the last line. */
@Component
class Exports {

    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record Requested(String id) {}

    private static final Logger LOG = LoggerFactory.getLogger(Exports.class);

    private final JdbcClient jdbc;

    Exports(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @FanoutConsumer(value = "exports", lease = "${shop.export-lease:30s}")
    void run(Requested export) {
        long lines = jdbc.sql("select count(*) from export_line where export_id = :id")
                .paramSource(export)
                .query(Long.class)
                .single();
        LOG.info("An export starts at line {}", lines + 1);
        int added;
        do {
            added = jdbc.sql("""
                    insert into export_line
                    select :id, id, email from orders
                     where id > (select coalesce(max(order_id), '') from export_line where export_id = :id)
                     order by id limit 10
                    on conflict do nothing
                    """).paramSource(export).update();
        } while (added > 0);
    }
}
