// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.LogProbes;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Implements {@link LogProbes} on PostgreSQL. */
public final class PostgresLogProbes implements LogProbes {

    private final StoreContext storeContext;

    public PostgresLogProbes(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public boolean hasWaiting(int lane, Frontier frontier, int rows) {
        return storeContext.connectionRunner().autocommit("checking for a full batch", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "log/probe-batch")) {
                call.set("missing_lows", PostgresOutbox.lows(frontier))
                        .set("mark", frontier.mark())
                        .set("missing_highs", PostgresOutbox.highs(frontier))
                        .set("lane", lane)
                        .set("batch_rows", rows);
                try (ResultSet row = call.results().skip(1).rows()) {
                    return row.next() && row.getBoolean(1);
                }
            }
        });
    }

    @Override
    public boolean containsAll(StreamPartition partition, List<LogRecord> records) {
        return storeContext.connectionRunner().autocommit("verifying delivered records", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "log/count-records")) {
                call.setLongs("positions", records, LogRecord::position)
                        .set(
                                "published_micros",
                                records.stream()
                                        .mapToLong(record -> EventRowMapper.micros(record.committedAt()))
                                        .toArray())
                        .setTexts(
                                "event_ids",
                                records,
                                record -> record.event().id().toString())
                        .set("stream", partition.stream())
                        .set("partition", partition.partition());
                return call.results().skip(1).number() == records.size();
            }
        });
    }

    @Override
    public boolean hasUnrouted(
            StreamPartition partition, long from, long to, Set<String> types, int stream, Instant since) {
        return hasUnrouted(partition, from, to, types, false, stream, since);
    }

    @Override
    public boolean hasUnroutedEntities(
            StreamPartition partition, long from, long to, Set<String> entityTypes, int stream, Instant since) {
        return hasUnrouted(partition, from, to, entityTypes, true, stream, since);
    }

    private boolean hasUnrouted(
            StreamPartition partition,
            long from,
            long to,
            Set<String> types,
            boolean ofEntities,
            int stream,
            Instant since) {
        return storeContext.connectionRunner().autocommit("checking the routes of events", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "log/count-unrouted")) {
                call.set("stream", partition.stream())
                        .set("partition", partition.partition())
                        .set("from_position", from)
                        .set("to_position", to)
                        .set("types", types.toArray(String[]::new))
                        .set("of_entities", ofEntities)
                        .set("expected_stream", stream)
                        .set("since", since.toString());
                return call.results().skip(1).number() > 0;
            }
        });
    }
}
