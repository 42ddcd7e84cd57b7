// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.Fanout;
import java.net.URI;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

// snippet: webhook-endpoints
@Component
record EndpointTable(JdbcTemplate jdbc, Fanout<?> fanout) implements Webhooks.Endpoints {
    @Override
    public Webhooks.Endpoint find(String tenant, String instance) {
        return jdbc.queryForObject(
                "select url, secret from endpoint where tenant = ? and instance = ?",
                (row, number) -> new Webhooks.Endpoint(URI.create(row.getString(1)), row.getString(2)),
                tenant,
                instance);
    }

    @Override
    public void remove(String tenant, String instance) {
        fanout.queue("webhooks").remove(tenant, instance); // also deletes the waiting items
        jdbc.update("delete from endpoint where tenant = ? and instance = ?", tenant, instance);
    }
}
// end
