// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import javax.sql.DataSource;

/**
 * Compares a trigger's CPU per row in a large and a small transaction. It measures a JDBC batch of single-row inserts,
 * and one INSERT into a partitioned table.
 */
final class TriggerScaling {

    private static final String BATCH = "batch";

    /** A small transaction is short and therefore noisy, so a round takes the median of several. */
    private static final int SMALL_TRANSACTIONS = 3;

    private final Connection connection;
    private final String table;
    private long lastId;

    private TriggerScaling(Connection connection, String table) {
        this.connection = connection;
        this.table = table;
    }

    static void measure(Bench bench) throws SQLException {
        Form.Documents form = bench.form().documents();
        List<Integer> sizes = List.of(form.fewRows(), form.manyRows());
        double worst = Double.NEGATIVE_INFINITY;
        for (String table : List.of(BATCH, "partitioned")) {
            try (DatabaseTemplate template = bench.server().template(source -> install(source, table))) {
                // Each measurement has a new database, so that none inherits a backlog of changes.
                Rounds<Integer> rounds = Rounds.alternate(form.backfills(), sizes, rows -> {
                    try (TestDatabase database = template.newDatabase();
                            Connection connection = database.connect()) {
                        connection.setAutoCommit(false);
                        TriggerScaling writer = new TriggerScaling(connection, table);
                        writer.addedMicros(form.fewRows(), 1); // warms the backend's caches
                        return writer.addedMicros(rows, rows == form.fewRows() ? SMALL_TRANSACTIONS : 1);
                    }
                });
                String name = "documents.scaling." + table + ".";
                double ratio = rounds.medianRatio(form.manyRows(), form.fewRows());
                bench.figures().add(name + "ratio", ratio, "x");
                for (int rows : sizes) {
                    bench.figures().add(name + Form.sizeName(rows) + ".cpu", rounds.median(rows), "us/row");
                }
                worst = Math.max(worst, ratio);
            }
        }
        bench.figures().add("documents.scaling.ratio", worst, "x");
    }

    private static void install(DataSource source, String table) {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(Sql.named("documents-create-imports"));
        } catch (SQLException e) {
            throw new IllegalStateException("cannot create table " + table, e);
        }
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(source));
        DocumentStream documents = Documents.of(table)
                .view(table + "_search")
                .table(table, "id")
                .installTriggers()
                .declare(builder);
        try (Fanout<Connection> fanout = builder.build()) {
            documents.open(fanout);
        }
    }

    /** Returns the median backend CPU per row, less that on the twin without triggers. */
    private double addedMicros(int rows, int transactions) throws SQLException {
        String twin = "plain_" + table;
        Rounds<String> millis = Rounds.alternate(transactions, List.of(twin, table), target -> insert(target, rows));
        millis.subtract(table, twin);
        return 1e3 * millis.median(table) / rows;
    }

    private double insert(String target, int rows) throws SQLException {
        double start = ServerCpu.backendMillis(connection);
        try (PreparedStatement insert = connection.prepareStatement(
                Sql.named("documents-import-" + table).replace("${table}", target))) {
            if (table.equals(BATCH)) {
                for (int row = 1; row <= rows; row++) {
                    insert.setLong(1, lastId + row);
                    insert.addBatch();
                }
                insert.executeBatch();
            } else {
                insert.setLong(1, lastId + 1);
                insert.setLong(2, lastId + rows);
                insert.executeUpdate();
            }
        }
        connection.commit();
        lastId += rows;
        return ServerCpu.backendMillis(connection) - start;
    }
}
