// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads batches from the log. Each read is one statement, because several could skip records removed between them. */
public final class PostgresLog implements Log {

    private final StoreContext storeContext;

    public PostgresLog(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    @Override
    public Slab read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
        return storeContext
                .connectionRunner()
                .autocommit(
                        "reading the log",
                        connection -> delay.isZero()
                                ? readAll(connection, partition, from, limit, bytes)
                                : readDue(connection, partition, from, limit, bytes, delay));
    }

    private Slab readAll(Connection connection, StreamPartition partition, long from, int limit, long bytes)
            throws SQLException {
        String sql = storeContext.statements().chain("jdbc/plan-by-index", "log/read-log");
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bindPosition(Parameters.of(statement), partition, from).add(limit).add(bytes);
            try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                return readBatch(rows, false);
            }
        } catch (SQLException e) {
            throw SqlFailures.ofReading("reading the log", e);
        }
    }

    private Slab readDue(
            Connection connection, StreamPartition partition, long from, int limit, long bytes, Duration delay)
            throws SQLException {
        String sql = storeContext.statements().chain("jdbc/plan-by-index", "log/read-due-log");
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            Parameters parameters = Parameters.of(statement).add(EventRowMapper.micros(delay));
            bindPosition(parameters, partition, from).add(limit);
            bindPosition(parameters, partition, from).add(bytes).add(limit);
            try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                return readBatch(rows, true);
            }
        } catch (SQLException e) {
            throw SqlFailures.ofReading("reading the log", e);
        }
    }

    private static Parameters bindPosition(Parameters parameters, StreamPartition partition, long from)
            throws SQLException {
        return parameters.add(partition.stream()).add(partition.partition()).add(from);
    }

    private Slab readBatch(ResultSet rows, boolean delayed) throws SQLException {
        EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
        int dueInColumn = delayed ? rows.findColumn("due_in") : 0;
        List<LogRecord> records = new ArrayList<>();
        Duration dueIn = null;
        while (rows.next()) {
            long wait = delayed ? rows.getLong(dueInColumn) : 0;
            if (delayed && !rows.wasNull()) {
                dueIn = Duration.of(wait, ChronoUnit.MICROS);
            } else {
                records.add(events.record());
            }
        }
        return new Slab(records, Optional.ofNullable(dueIn));
    }

    @Override
    public Optional<Event> event(EntityRef entity, long version) {
        String sql = storeContext.statements().get("log/read-event");
        return storeContext.connectionRunner().autocommit("reading an event", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement)
                        .add(entity.tenant())
                        .add(entity.type())
                        .add(entity.id())
                        .add(version);
                try (ResultSet row = statement.executeQuery()) {
                    return row.next()
                            ? Optional.of(new EventRowMapper(row, storeContext.codec())
                                    .record()
                                    .event())
                            : Optional.empty();
                }
            } catch (SQLException e) {
                throw SqlFailures.ofReading("reading an event", e);
            }
        });
    }
}
