// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** Reads the event history by {@code seq}. */
public record PostgresOrderedHistory(StoreContext storeContext) implements OrderedHistory {

    @Override
    public long lastSequence() {
        return read("rebuild/read-last-seq", call -> call.results().number());
    }

    @Override
    public Keys keys(int stream, long after, long upTo, int limit) {
        return read("rebuild/list-event-keys", call -> {
            call.set("stream", stream)
                    .set("after_seq", after)
                    .set("last_seq", upTo)
                    .set("limit", limit);
            return call.results().one(row -> new Keys(unboxed(numbers(row, 1)), unboxed(numbers(row, 2))));
        });
    }

    @Override
    public List<Long> inTenantPartition(Collection<Long> entities, int partition, int size) {
        return read("rebuild/filter-tenant-partition", call -> {
            call.set("entities", unboxed(entities)).set("partitions", size).set("partition", partition);
            return call.results().one(row -> numbers(row, 1));
        });
    }

    @Override
    public Events events(int stream, List<Long> sequences, long bytes) {
        return read("rebuild/read-events-by-seq", call -> {
            call.set("stream", stream).set("sequences", unboxed(sequences)).set("byte_limit", bytes);
            try (ResultSet rows = call.results().rows()) {
                EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
                List<LogRecord> records = new ArrayList<>();
                long last = 0;
                boolean inverted = false;
                while (rows.next()) {
                    records.add(events.recordIfComplete().orElseThrow());
                    last = rows.getLong("seq");
                    inverted |= rows.getBoolean("inverted");
                }
                return new Events(records, last, inverted);
            }
        });
    }

    @Override
    public void expectOrder(Rebuilding rebuild) {
        storeContext.transaction("rebuilding " + rebuild.child(), "rebuild/expect-order", call -> {
            call.add(rebuild.no());
            return call.execute();
        });
    }

    @Override
    public boolean isUnordered(Rebuilding rebuild) {
        return read("rebuild/read-unordered", call -> {
            call.add(rebuild.no());
            return call.results().any();
        });
    }

    private <R> R read(String name, StoreContext.Call<R> reader) {
        return storeContext.readByIndex("reading the history", name, reader);
    }

    private static List<Long> numbers(ResultSet row, int column) throws SQLException {
        return Arrays.asList((Long[]) row.getArray(column).getArray());
    }

    private static long[] unboxed(Collection<Long> numbers) {
        return numbers.stream().mapToLong(Long::longValue).toArray();
    }
}
