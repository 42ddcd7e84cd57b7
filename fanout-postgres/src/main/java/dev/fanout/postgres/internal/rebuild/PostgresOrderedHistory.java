// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** Reads the event history by {@code seq}. */
public record PostgresOrderedHistory(StoreContext storeContext) implements OrderedHistory {

    private interface Reader<R> {
        R read(NamedStatement call) throws SQLException;
    }

    @Override
    public long lastSequence() {
        return read("rebuild/read-last-seq", call -> call.results().skip(1).number());
    }

    @Override
    public Keys keys(int stream, long after, long upTo, int limit) {
        return read("rebuild/list-event-keys", call -> {
            call.set("stream", stream)
                    .set("after_seq", after)
                    .set("last_seq", upTo)
                    .set("limit", limit);
            try (ResultSet row = call.results().skip(1).rows()) {
                row.next();
                return new Keys(unboxed(numbers(row, 1)), unboxed(numbers(row, 2)));
            }
        });
    }

    @Override
    public List<Long> inTenantPartition(Collection<Long> entities, int partition, int size) {
        return read("rebuild/filter-tenant-partition", call -> {
            call.set("entities", unboxed(entities)).set("partitions", size).set("partition", partition);
            try (ResultSet row = call.results().skip(1).rows()) {
                row.next();
                return numbers(row, 1);
            }
        });
    }

    @Override
    public Events events(int stream, List<Long> sequences, long bytes) {
        return read("rebuild/read-events-by-seq", call -> {
            call.set("stream", stream).set("sequences", unboxed(sequences)).set("byte_limit", bytes);
            try (ResultSet rows = call.results().skip(1).rows()) {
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
        storeContext
                .connectionRunner()
                .<Boolean, RuntimeException>transaction("rebuilding " + rebuild.child(), connection -> {
                    try (NamedStatement call =
                            storeContext.statements().prepare(connection, "jdbc/begin-open", "rebuild/expect-order")) {
                        call.add(rebuild.no());
                        return call.execute();
                    }
                });
    }

    @Override
    public boolean isUnordered(Rebuilding rebuild) {
        return read("rebuild/read-unordered", call -> {
            call.add(rebuild.no());
            return call.results().skip(1).any();
        });
    }

    private <R> R read(String name, Reader<R> reader) {
        return storeContext.connectionRunner().autocommit("reading the history", connection -> {
            try (NamedStatement call = storeContext.statements().prepare(connection, "jdbc/plan-by-index", name)) {
                return reader.read(call);
            } catch (SQLException e) {
                throw SqlFailures.ofReading("reading the history", e);
            }
        });
    }

    private static List<Long> numbers(ResultSet row, int column) throws SQLException {
        return Arrays.asList((Long[]) row.getArray(column).getArray());
    }

    private static long[] unboxed(Collection<Long> numbers) {
        return numbers.stream().mapToLong(Long::longValue).toArray();
    }
}
