// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.EventOutcomes;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** Reads the outcomes of events and queue items. */
public record PostgresEventOutcomes(StoreContext context) implements EventOutcomes {

    @Override
    public List<EventOutcome> outcomes(Attachment attachment, long entityNo) {
        return context.callByIndex("reading the outcomes of events", "cursor/read-outcomes", call -> {
            call.set("attachment", attachment.no())
                    .set("epoch", attachment.epoch())
                    .set("entity", entityNo);
            return call.query(PostgresEventOutcomes::outcome);
        });
    }

    @Override
    public List<EventOutcome> itemStates(String queue, long entityNo) {
        return context.callByIndex("reading an entity's queue items", "cursor/read-item-states", call -> {
            call.set("queue", queue).set("entity", entityNo);
            return call.query(PostgresEventOutcomes::outcome);
        });
    }

    @Override
    public List<Fallback> fallbacks(Attachment attachment, Position before, int limit) {
        return context.callByIndex("listing fallbacks", "cursor/page-fallbacks", call -> {
            call.set("attachment", attachment.no())
                    .set("before_at", before.parkedAt().toString())
                    .set("before_entity", before.entityNo())
                    .set("limit", limit);
            return call.query(row -> new Fallback(
                    new EntityRef(row.getString(8), row.getString(9), row.getString(10)),
                    new Position(EventRowMapper.instant(row.getLong(5)), row.getLong(7)),
                    outcome(row)));
        });
    }

    @Override
    public long countFallbacks(Attachment attachment, int limit) {
        return context.callByIndex("counting fallbacks", "cursor/count-fallbacks", call -> {
            call.set("attachment", attachment.no()).set("limit", limit);
            return call.results().number();
        });
    }

    private static EventOutcome outcome(ResultSet row) throws SQLException {
        return new EventOutcome(
                row.getString(1),
                row.getLong(2),
                EventOutcome.State.valueOf(row.getString(3)),
                row.getInt(4),
                row.getObject(5) == null ? null : EventRowMapper.instant(row.getLong(5)),
                row.getString(6));
    }
}
