// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.SinkTarget.Row;
import dev.fanout.benchmarks.SinkTarget.Workload;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** Holds the same events in a stream for the sink, and in a table for the plain loop. */
final class SinkDatabase implements AutoCloseable {

    private static final int PARTITIONS = Integer.getInteger("bench.sinks.partitions", 1);
    private static final int APPEND_BATCH = 5_000;

    private final TestDatabase database;
    private final HikariDataSource pool;

    SinkDatabase(Bench bench) {
        database = bench.migratedDatabase();
        pool = database.pool(8);
    }

    /** Returns a new engine. It has no events in memory, so its child reads a backlog from the database. */
    Fanout<Connection> engine(String child, Projection projection) {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                        "orders", s -> s.entities(SinkTarget.ENTITY_TYPE).partitions(PARTITIONS))
                .child(child, c -> c.of("orders").fromBeginning().selfGated(projection))
                .build();
    }

    static Append append(Workload workload, int number) {
        return Append.to(SinkTarget.ENTITY_TYPE, "order-" + number % workload.entities())
                .eventJson(SinkTarget.EVENT_TYPE, workload.payload().apply(number));
    }

    static Row row(Event event) {
        return new Row(
                event.entity().id(),
                event.version(),
                event.payload().json(),
                event.id().toString(),
                event.occurredAt());
    }

    /** Writes the backlog to the stream and the table, and returns it. */
    List<Row> fill(Workload workload) throws Exception {
        List<Row> rows = Collections.synchronizedList(new ArrayList<>());
        try (Fanout<Connection> fanout = engine("copy", event -> {
            rows.add(row(event));
            return Outcome.applied();
        })) {
            fanout.start();
            for (int from = 0; from < workload.events(); from += APPEND_BATCH) {
                List<Append> appends = IntStream.range(from, Math.min(from + APPEND_BATCH, workload.events()))
                        .mapToObj(number -> append(workload, number))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, appends));
            }
            Drained.await(fanout, SinkTarget.TIMEOUT);
        }
        database.execute(Sql.named("sinks-create-backlog"));
        insert(rows);
        database.execute(Sql.named("vacuum-analyze"));
        return List.copyOf(rows);
    }

    private void insert(List<Row> rows) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement insert = connection.prepareStatement(Sql.named("sinks-insert-row"))) {
            for (Row row : rows) {
                insert.setString(1, row.entityId());
                insert.setLong(2, row.version());
                insert.setString(3, row.payload());
                insert.setString(4, row.eventId());
                insert.setString(5, row.occurredAt().toString());
                insert.addBatch();
            }
            insert.executeBatch();
        }
    }

    /** The plain loop: reads a batch, sends it and waits for the acknowledgements. It stores no position. */
    void sendTable(Workload workload, SinkTarget.Client client) throws Exception {
        boolean withEnvelope = workload.withEnvelope();
        try (Connection connection = pool.getConnection();
                PreparedStatement read = connection.prepareStatement(
                        Sql.named(withEnvelope ? "sinks-read-events" : "sinks-read-states"))) {
            for (int from = 0; from < workload.events(); from += workload.batchSize()) {
                read.setLong(1, from);
                read.setInt(2, workload.batchSize());
                List<Row> rows = new ArrayList<>(workload.batchSize());
                try (ResultSet row = read.executeQuery()) {
                    while (row.next()) {
                        rows.add(new Row(
                                row.getString(1),
                                row.getLong(2),
                                row.getString(3),
                                withEnvelope ? row.getString(4) : null,
                                withEnvelope
                                        ? row.getObject(5, OffsetDateTime.class).toInstant()
                                        : null));
                    }
                }
                client.send(rows);
            }
        }
    }

    @Override
    public void close() {
        pool.close();
        database.close();
    }
}
