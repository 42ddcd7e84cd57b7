// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.Event;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Tenants;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads a tenant's published events, one page per statement. */
public final class PostgresTenantEventReader implements Tenants {

    private final StoreContext storeContext;

    public PostgresTenantEventReader(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public List<Event> read(int stream, String tenant, long after, int limit, long bytes) {
        String sql = storeContext.statements().chain("jdbc/plan-by-index", "log/read-tenant-log");
        return storeContext.connectionRunner().autocommit("reading events of a tenant", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement)
                        .add(stream)
                        .add(tenant)
                        .add(after)
                        .add(limit)
                        .add(bytes);
                try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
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

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        return storeContext.extensions().find(type);
    }
}
