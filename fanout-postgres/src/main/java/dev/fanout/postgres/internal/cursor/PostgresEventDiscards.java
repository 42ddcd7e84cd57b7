// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventDiscards;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Stores {@link EventDiscards} in {@code event_discard}, and reads {@code event_outcome}. */
public record PostgresEventDiscards(StoreContext context) implements EventDiscards {

    @Override
    public void request(Attachment attachment, int partition, EntityRef entity, long version) {
        context.connectionRunner().autocommit("requesting the discard of an event", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/request-discard")) {
                call.set("attachment", attachment.no())
                        .set("epoch", attachment.epoch())
                        .set("partition", partition)
                        .set("tenant", entity.tenant())
                        .set("type", entity.type())
                        .set("id", entity.id())
                        .set("version", version)
                        .set("channel", context.channelNames(connection).requests());
                return call.execute();
            }
        });
    }

    @Override
    public List<Discard> discards(Attachment attachment) {
        return context.connectionRunner().autocommit("reading the discards of events", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/read-discards")) {
                call.set("attachment", attachment.no()).set("epoch", attachment.epoch());
                return call.results()
                        .all(row -> new Discard(
                                row.getLong(1),
                                new EntityRef(row.getString(2), row.getString(3), row.getString(4)),
                                row.getLong(5),
                                row.getInt(6),
                                row.getBoolean(7)));
            }
        });
    }

    @Override
    public DiscardResult discardItems(String queue, EntityRef entity, long version) {
        return context.connectionRunner().transaction("discarding the items of an event", connection -> {
            try (NamedStatement call =
                    context.prepare(connection, "jdbc/begin-engine", "jdbc/commit-durably", "cursor/discard-items")) {
                call.add(context.idleTimeout());
                bindEvent(call, queue, entity, version);
                return DiscardResult.valueOf(
                        call.results().skip(3).all(row -> row.getString(1)).getFirst());
            }
        });
    }

    @Override
    public Optional<String> instanceHolding(String queue, EntityRef entity, long version) {
        return context.connectionRunner().autocommit("finding an event in a queue", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/read-holding-instance")) {
                bindEvent(call, queue, entity, version);
                return call.results().all(row -> row.getString(1)).stream().findFirst();
            }
        });
    }

    private static void bindEvent(NamedStatement call, String queue, EntityRef entity, long version)
            throws SQLException {
        call.set("queue", queue)
                .set("tenant", entity.tenant())
                .set("type", entity.type())
                .set("id", entity.id())
                .set("version", version);
    }

    @Override
    public boolean accept(Lease lease, Attachment attachment, Discard discard) {
        return context.connectionRunner().autocommit("accepting the discard of an event", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/accept-discard")) {
                call.set("resource", lease.resource()).set("node", lease.node()).set("token", lease.token());
                return change(call, attachment, discard);
            }
        });
    }

    @Override
    public boolean remove(Attachment attachment, Discard discard) {
        return context.connectionRunner().autocommit("removing the discard of an event", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/remove-discard")) {
                return change(call, attachment, discard);
            }
        });
    }

    private static boolean change(NamedStatement call, Attachment attachment, Discard discard) throws SQLException {
        call.set("attachment", attachment.no())
                .set("epoch", attachment.epoch())
                .set("entity", discard.entityNo())
                .set("version", discard.version());
        return call.results().any();
    }

    @Override
    public List<EventOutcome> outcomes(Attachment attachment, long entityNo) {
        return context.connectionRunner().autocommit("reading the outcomes of events", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/plan-by-index", "cursor/read-outcomes")) {
                call.set("attachment", attachment.no())
                        .set("epoch", attachment.epoch())
                        .set("entity", entityNo);
                return call.results().skip(1).all(PostgresEventDiscards::outcome);
            }
        });
    }

    @Override
    public List<EventOutcome> itemStates(String queue, long entityNo) {
        return context.connectionRunner().autocommit("reading an entity's queue items", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/plan-by-index", "cursor/read-item-states")) {
                call.set("queue", queue).set("entity", entityNo);
                return call.results().skip(1).all(PostgresEventDiscards::outcome);
            }
        });
    }

    @Override
    public List<Fallback> fallbacks(Attachment attachment, Position before, int limit) {
        return context.connectionRunner().autocommit("listing fallbacks", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/plan-by-index", "cursor/page-fallbacks")) {
                call.set("attachment", attachment.no())
                        .set("before_at", before.parkedAt().toString())
                        .set("before_entity", before.entityNo())
                        .set("limit", limit);
                return call.results()
                        .skip(1)
                        .all(row -> new Fallback(
                                new EntityRef(row.getString(8), row.getString(9), row.getString(10)),
                                new Position(EventRowMapper.instant(row.getLong(5)), row.getLong(7)),
                                outcome(row)));
            }
        });
    }

    @Override
    public long countFallbacks(Attachment attachment, int limit) {
        return context.connectionRunner().autocommit("counting fallbacks", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/plan-by-index", "cursor/count-fallbacks")) {
                call.set("attachment", attachment.no()).set("limit", limit);
                return call.results().skip(1).number();
            }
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
