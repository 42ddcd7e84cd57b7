// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads batches from the log. Each read is one statement, because several could skip records removed between them. */
public record PostgresLog(StoreContext storeContext) implements Log {

    @Override
    public Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
        boolean delayed = !delay.isZero();
        return storeContext.readByIndex("reading the log", delayed ? "log/read-due-log" : "log/read-log", call -> {
            bindPosition(call, partition, from).set("limit", limit).set("byte_limit", bytes);
            if (delayed) {
                call.set("delay_micros", EventRowMapper.micros(delay));
            }
            return readBatch(call.results().rows(), delayed);
        });
    }

    private static Parameters bindPosition(Parameters parameters, StreamPartition partition, long from)
            throws SQLException {
        return parameters
                .set("stream", partition.stream())
                .set("partition", partition.partition())
                .set("from_position", from);
    }

    private Batch readBatch(ResultSet rows, boolean delayed) throws SQLException {
        EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
        int dueInColumn = delayed ? rows.findColumn("due_in") : 0;
        List<LogRecord> records = new ArrayList<>();
        Duration dueIn = null;
        boolean eventDeleted = false;
        while (rows.next()) {
            long wait = delayed ? rows.getLong(dueInColumn) : 0;
            if (delayed && !rows.wasNull()) {
                dueIn = Duration.of(wait, ChronoUnit.MICROS);
            } else if (delayed && rows.getObject("entity_no") == null) {
                eventDeleted = true;
            } else {
                records.add(events.record());
            }
        }
        // The cursor must pass a deleted event now, and not sleep until the next one is due.
        return new Batch(records, eventDeleted ? Optional.empty() : Optional.ofNullable(dueIn));
    }

    @Override
    public Optional<Snapshot> heads(String stream) {
        return storeContext.callByIndex("reading the heads of a stream", "log/read-heads", call -> {
            call.add(stream);
            return call.queryFirst(PostgresLog::snapshot);
        });
    }

    private static Snapshot snapshot(ResultSet row) throws SQLException {
        Long[] positions = (Long[]) row.getArray("positions").getArray();
        Long[] times = (Long[]) row.getArray("times").getArray();
        List<Head> heads = new ArrayList<>();
        for (int partition = 0; partition < positions.length; partition++) {
            heads.add(new Head(positions[partition], EventRowMapper.instant(times[partition])));
        }
        List<Integer> sizes =
                new ArrayList<>(List.of((Integer[]) row.getArray("sealed_sets").getArray()));
        sizes.add(heads.size() - sizes.stream().mapToInt(Integer::intValue).sum());
        return new Snapshot(
                row.getString("origin"),
                row.getInt("incarnation"),
                row.getLong("erasures"),
                row.getInt("no"),
                sizes,
                heads);
    }

    @Override
    public List<Optional<Duration>> upstreamWaits(String stream) {
        return storeContext.callByIndex("reading the lag before a stream", "log/read-upstream-waits", call -> {
            call.add(stream);
            return call.query(row -> Optional.ofNullable(row.getObject(1, Long.class))
                    .map(micros -> Duration.of(micros, ChronoUnit.MICROS)));
        });
    }

    @Override
    public Map<Long, Long> erasedUpTo(Map<Long, Long> from) {
        return storeContext.callByIndex("reading erased versions", "log/read-erased-up-to", call -> {
            call.add(from.keySet().stream().mapToLong(Long::longValue).toArray())
                    .add(from.values().stream().mapToLong(Long::longValue).toArray());
            return call.results().toMap(row -> row.getLong(1), row -> row.getLong(2));
        });
    }

    @Override
    public Optional<Event> event(EntityRef entity, long version) {
        return storeContext.connectionRunner().autocommit("reading an event", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "log/read-event")) {
                call.add(entity.tenant()).add(entity.type()).add(entity.id()).add(version);
                return call.results()
                        .first(row -> new EventRowMapper(row, storeContext.codec())
                                .record()
                                .event());
            } catch (SQLException e) {
                throw SqlFailures.ofReading("reading an event", e);
            }
        });
    }

    @Override
    public long firstReadable(StreamPartition partition, long from) {
        return storeContext.callByIndex("finding a readable record", "log/find-readable", call -> {
            bindPosition(call, partition, from);
            return Math.max(from, call.results().number());
        });
    }

    @Override
    public boolean hasWaiting(int lane, Frontier frontier, int rows) {
        return storeContext.callByIndex("checking for a full batch", "log/probe-batch", call -> {
            call.set("missing_lows", PostgresOutbox.lows(frontier))
                    .set("mark", frontier.mark())
                    .set("missing_highs", PostgresOutbox.highs(frontier))
                    .set("lane", lane)
                    .set("batch_rows", rows);
            return call.results().isTrue();
        });
    }

    @Override
    public boolean containsAll(StreamPartition partition, List<LogRecord> records) {
        return storeContext.callByIndex("verifying delivered records", "log/count-records", call -> {
            call.setLongs("positions", records, LogRecord::position)
                    .setLongs("published_micros", records, record -> EventRowMapper.micros(record.committedAt()))
                    .setTexts(
                            "event_ids", records, record -> record.event().id().toString())
                    .set("stream", partition.stream())
                    .set("partition", partition.partition());
            return call.results().number() == records.size();
        });
    }

    @Override
    public boolean hasUnrouted(
            StreamPartition partition,
            long from,
            long to,
            Set<String> types,
            boolean ofEntities,
            int stream,
            Instant since) {
        return storeContext.callByIndex("checking the routes of events", "log/count-unrouted", call -> {
            call.set("stream", partition.stream())
                    .set("partition", partition.partition())
                    .set("from_position", from)
                    .set("to_position", to)
                    .set("types", types.toArray(String[]::new))
                    .set("of_entities", ofEntities)
                    .set("expected_stream", stream)
                    .set("since", since.toString());
            return call.results().number() > 0;
        });
    }

    @Override
    public List<Event> readTenant(int stream, String tenant, long after, int limit, long bytes) {
        return storeContext.readByIndex("reading events of a tenant", "log/read-tenant-log", call -> {
            call.set("stream", stream)
                    .set("tenant", tenant)
                    .set("after_seq", after)
                    .set("limit", limit)
                    .set("byte_limit", bytes);
            return events(call.results().rows());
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
