// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Reads the event history, one page per statement. */
public record PostgresHistory(StoreContext context) implements History {

    @Override
    public List<Numbered> entities(long from, long to, int limit) {
        return context.callByIndex("listing entities", "rebuild/list-entities", call -> {
            call.add(from).add(to).add(limit);
            return call.query(row -> new Numbered(
                    row.getLong(1),
                    new EntityRef(row.getString(2), row.getString(3), row.getString(4)),
                    row.getLong(5)));
        });
    }

    @Override
    public Page read(List<Long> entities, long after, int stream, int limit, long bytes) {
        long[] numbers = entities.stream().mapToLong(Long::longValue).toArray();
        return context.readByIndex("reading the history", "rebuild/read-versions", call -> {
            call.set("stream", stream)
                    .set("entities", numbers)
                    .set("after_version", after)
                    .set("limit", limit + 1)
                    .set("byte_limit", bytes);
            return page(call.results().rows(), limit);
        });
    }

    /** Builds a page. The query asks for one row more than the limit, to detect whether more follow. */
    private Page page(ResultSet rows, int limit) throws SQLException {
        EventRowMapper events = new EventRowMapper(rows, context.codec());
        int foundColumn = rows.findColumn("found");
        List<LogRecord> records = new ArrayList<>();
        long examined = 0;
        long found = 0;
        long entity = 0;
        long version = 0;
        while (examined < limit && rows.next()) {
            examined++;
            entity = events.entityNo();
            version = events.version();
            found = rows.getLong(foundColumn);
            events.recordIfComplete().ifPresent(records::add);
        }
        return new Page(records, examined, entity, version, examined < found);
    }

    /** Reads an entity's history, one page per statement. */
    @Override
    public HistoryPage readEntity(EntityRef entity, long after, int limit, long bytes) {
        return context.readByIndex("reading an entity's history", "rebuild/read-entity-history", call -> {
            call.set("after_version", after)
                    .set("limit", limit)
                    .set("byte_limit", bytes)
                    .set("tenant", entity.tenant())
                    .set("type", entity.type())
                    .set("id", entity.id());
            return historyPage(call.results().rows());
        });
    }

    private HistoryPage historyPage(ResultSet rows) throws SQLException {
        EventRowMapper mapper = new EventRowMapper(rows, context.codec());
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

    @Override
    public Optional<Routed> routed(EntityRef entity, int limit) {
        return context.callByIndex("reading an entity's streams", "rebuild/read-entity-streams", call -> {
            call.set("limit", limit)
                    .set("tenant", entity.tenant())
                    .set("type", entity.type())
                    .set("id", entity.id());
            Map<Integer, Long> versions = new HashMap<>();
            long entityNo = 0;
            long readFrom = 0;
            ResultSet row = call.results().rows();
            while (row.next()) {
                entityNo = row.getLong(1);
                versions.put(row.getInt(2), row.getLong(3));
                readFrom = row.getLong(4);
            }
            return versions.isEmpty() ? Optional.empty() : Optional.of(new Routed(entityNo, versions, readFrom));
        });
    }

    @Override
    public Tenants tenantsOf(String type, String id, int limit) {
        return context.callByIndex("finding an entity's tenants", "rebuild/find-tenants", call -> {
            call.set("type", type).set("id", id).set("limit", limit);
            return call.query(row ->
                            new Tenants(List.of((String[]) row.getArray(1).getArray()), row.getBoolean(2)))
                    .getFirst();
        });
    }

    @Override
    public Ahead ahead(StreamPartition partition, long from, int limit) {
        return context.callByIndex("reading records ahead of the cursor", "rebuild/read-ahead", call -> {
            call.add(partition.stream()).add(partition.partition()).add(from).add(limit);
            Map<Long, Long> versions = new HashMap<>();
            long next = from;
            ResultSet row = call.results().rows();
            while (row.next()) {
                versions.put(row.getLong(1), row.getLong(2));
                next = Math.max(next, row.getLong(3) + 1);
            }
            return new Ahead(versions, next);
        });
    }

    @Override
    public OptionalLong firstAhead(StreamPartition partition, long from, int limit, long entityNo, long after) {
        return context.callByIndex("searching a backlog for an entity", "rebuild/find-first-ahead", call -> {
            call.set("stream", partition.stream())
                    .set("partition", partition.partition())
                    .set("from_position", from)
                    .set("last_position", from + limit - 1)
                    .set("limit", limit)
                    .set("entity", entityNo)
                    .set("after_version", after);
            return call.query(row -> row.getLong(1)).stream()
                    .mapToLong(Long::longValue)
                    .findFirst();
        });
    }

    @Override
    public Map<Long, Long> unpublished(int stream) {
        return context.callByIndex("reading unpublished versions", "rebuild/read-unpublished", call -> {
            call.add(stream);
            return call.results().toMap(row -> row.getLong(1), row -> row.getLong(2));
        });
    }

    @Override
    public List<Example> unrouted(int stream, Map<String, Long> joinedFrom) {
        return context.longCall("finding events that a stream lacks", "rebuild/find-unrouted-events", call -> {
            return call.set("stream", stream)
                    .set("joined_types", joinedFrom.keySet().toArray(String[]::new))
                    .setLongs("joined_seqs", joinedFrom.values(), seq -> seq)
                    .set("import_tenant", EntityRef.DEFAULT_TENANT)
                    .set("import_type", BASELINE_TYPE)
                    .query(PostgresHistory::example);
        });
    }

    @Override
    public List<Example> beforeImports(int stream) {
        return context.longCall("finding the events before an import", "rebuild/find-before-imports", call -> {
            return call.set("stream", stream)
                    .set("import_tenant", EntityRef.DEFAULT_TENANT)
                    .set("import_type", BASELINE_TYPE)
                    .query(PostgresHistory::example);
        });
    }

    private static Example example(ResultSet row) throws SQLException {
        return new Example(
                new EntityRef(row.getString(1), row.getString(2), row.getString(3)), row.getLong(4), row.getLong(5));
    }

    @Override
    public boolean lacksAppliedEvents(Attachment child) {
        return context.longCall("comparing gates with the history", "rebuild/lacks-applied-events", call -> {
            call.add(child.no());
            return call.results().isTrue();
        });
    }

    @Override
    public Map<Long, Gap> gaps(int stream, Collection<Long> entities) {
        return context.callByIndex("reading gaps in the history", "rebuild/read-history-gaps", call -> {
            call.add(stream).add(entities.stream().mapToLong(Long::longValue).toArray());
            return call.results().toMap(row -> row.getLong(1), PostgresHistory::gap);
        });
    }

    private static Gap gap(ResultSet row) throws SQLException {
        String[] types = (String[]) row.getArray(3).getArray();
        Long[] versions = (Long[]) row.getArray(4).getArray();
        Map<String, Long> later = new HashMap<>();
        for (int i = 0; i < types.length; i++) {
            later.put(types[i], versions[i]);
        }
        return new Gap(row.getLong(2), later, Set.of((String[]) row.getArray(5).getArray()));
    }
}
