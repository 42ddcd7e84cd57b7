// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.queue;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.cursor.EnqueueStatementCollector;
import dev.fanout.postgres.internal.cursor.PostgresParked;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Reads and unparks entities that are blocked for a queue instance. Owners write them through {@link EnqueueStatementCollector}. */
public record PostgresFilterBlockedEntities(StoreContext storeContext) implements Blocks {

    @Override
    public List<Block> of(String queue, int partition) {
        return storeContext.callByIndex("reading blocked entities", "queue/read-blocks", call -> {
            call.add(queue).add(partition);
            return call.query(PostgresFilterBlockedEntities::block);
        });
    }

    private static Block block(ResultSet row) throws SQLException {
        return new Block(
                row.getLong(1), row.getLong(2), row.getInt(3), row.getBoolean(4), row.getString(5), row.getBoolean(6));
    }

    @Override
    public List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes) {
        return storeContext.callByIndex("reading undecided events", "queue/read-undecided", call -> {
            call.set("instance", instance)
                    .set("entity", entityNo)
                    .set("after_version", after)
                    .set("limit", limit)
                    .set("byte_limit", bytes);
            MultiResults results = call.results();
            EventRowMapper events = new EventRowMapper(results.rows(), storeContext.codec());
            return results.all(row -> events.record());
        });
    }

    @Override
    public List<ParkedEntity> parked(String queue, String tenant, String id, int limit) {
        return storeContext.call("listing parked entities", "queue/list-parked-blocks", call -> {
            call.add(queue).add(tenant).add(id).add(limit);
            return call.query(PostgresParked::entity);
        });
    }

    @Override
    public long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Action action) {
        long discards = action == Action.DISCARD ? Long.MAX_VALUE : 0;
        return unparkUntil(queue, tenant, id, entity, Parked.UNBOUNDED, discards);
    }

    @Override
    public long unparkUntil(
            String queue, String tenant, String id, Optional<EntityRef> entity, Instant until, long discards) {
        return unpark(queue, tenant, id, new Unparking(entity, until, discards, false));
    }

    @Override
    public void unparkOnSchedule(String queue, String id, EntityRef entity) {
        unpark(queue, entity.tenant(), id, new Unparking(Optional.of(entity), Parked.UNBOUNDED, 0, true));
    }

    private record Unparking(Optional<EntityRef> entity, Instant until, long discards, boolean scheduled) {}

    private long unpark(String queue, String tenant, String id, Unparking request) {
        return storeContext.connectionRunner().<Long, RuntimeException>transaction("unparking entities", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/begin-open", "queue/lock-instance")) {
                call.add(queue).add(tenant).add(id);
                List<Long> locked = call.results().skip(1).all(row -> row.getLong(1));
                return locked.isEmpty() ? 0 : unpark(connection, locked.getFirst(), request);
            }
        });
    }

    private long unpark(Connection connection, long instance, Unparking request) throws SQLException {
        Optional<EntityRef> entity = request.entity();
        try (NamedStatement call = storeContext.prepare(connection, "queue/unpark-blocks")) {
            call.set("instance", instance)
                    .set("tenant", entity.map(EntityRef::tenant).orElse(null))
                    .set("type", entity.map(EntityRef::type).orElse(null))
                    .set("id", entity.map(EntityRef::id).orElse(null))
                    .set("discards", request.discards())
                    .set("scheduled", request.scheduled())
                    .set("tried_until", PostgresParked.timestamp(request.until()));
            return call.results().number();
        }
    }
}
