// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Reads an entity's history, one page per statement. */
record EntityHistoryQuery(StoreContext storeContext) {

    HistoryPage read(EntityRef entity, long after, int limit, long bytes) {
        return storeContext.readByIndex("reading an entity's history", "rebuild/read-entity-history", call -> {
            call.set("after_version", after)
                    .set("limit", limit)
                    .set("byte_limit", bytes)
                    .set("tenant", entity.tenant())
                    .set("type", entity.type())
                    .set("id", entity.id());
            return page(call.results().rows());
        });
    }

    private HistoryPage page(ResultSet rows) throws SQLException {
        EventRowMapper mapper = new EventRowMapper(rows, storeContext.codec());
        List<Event> events = new ArrayList<>();
        long oldest = 0;
        long latest = 0;
        while (rows.next()) {
            oldest = rows.getLong("oldest_version");
            latest = rows.getLong("latest_version");
            int incarnation = rows.getInt("incarnation");
            mapper.recordIfComplete()
                    .ifPresent(record -> events.add(record.event().in(incarnation)));
        }
        return new HistoryPage(events, oldest, latest);
    }
}
