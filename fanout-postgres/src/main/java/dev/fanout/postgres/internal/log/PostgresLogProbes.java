// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Frontier;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.internal.LogProbes;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.List;

/** Implements {@link LogProbes} on PostgreSQL. */
public final class PostgresLogProbes implements LogProbes {

    private final StoreContext storeContext;

    public PostgresLogProbes(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public boolean hasWaiting(int lane, Frontier frontier, int rows) {
        String sql = storeContext.statements().chain("jdbc/plan-by-index", "log/probe-batch");
        return storeContext.connectionRunner().autocommit("checking for a full batch", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement)
                        .add(PostgresOutbox.lows(frontier))
                        .add(frontier.mark())
                        .add(PostgresOutbox.highs(frontier))
                        .add(lane)
                        .add(rows);
                try (ResultSet row = MultiResults.of(statement).skip(1).rows()) {
                    return row.next() && row.getBoolean(1);
                }
            }
        });
    }

    @Override
    public boolean containsAll(StreamPartition partition, List<LogRecord> records) {
        String sql = storeContext.statements().chain("jdbc/plan-by-index", "log/count-records");
        return storeContext.connectionRunner().autocommit("verifying delivered records", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement)
                        .add(records.stream().mapToLong(LogRecord::position).toArray())
                        .add(records.stream()
                                .mapToLong(record -> EventRowMapper.micros(record.committedAt()))
                                .toArray())
                        .add(records.stream()
                                .map(record -> record.event().id().toString())
                                .toArray(String[]::new))
                        .add(partition.stream())
                        .add(partition.partition());
                return MultiResults.of(statement).skip(1).number() == records.size();
            }
        });
    }
}
