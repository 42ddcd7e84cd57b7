// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.Event;
import dev.fanout.internal.store.Tenants;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Reads a tenant's published events, one page per statement. */
public final class PostgresTenantEventReader implements Tenants {

    private final StoreContext storeContext;

    public PostgresTenantEventReader(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public List<Event> read(int stream, String tenant, long after, int limit, long bytes) {
        return storeContext.connectionRunner().autocommit("reading events of a tenant", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "log/read-tenant-log")) {
                call.set("stream", stream)
                        .set("tenant", tenant)
                        .set("after_seq", after)
                        .set("limit", limit)
                        .set("byte_limit", bytes);
                try (ResultSet rows = call.results().skip(1).rows()) {
                    return events(rows);
                }
            } catch (SQLException e) {
                throw SqlFailures.ofReading("reading events of a tenant", e);
            }
        });
    }

    private List<Event> events(ResultSet rows) throws SQLException {
        EventRowMapper mapper = new EventRowMapper(rows, storeContext.codec());
        int incarnation = rows.findColumn("incarnation");
        List<Event> events = new ArrayList<>();
        while (rows.next()) {
            events.add(mapper.record().event().in(rows.getInt(incarnation)));
        }
        return events;
    }
}
