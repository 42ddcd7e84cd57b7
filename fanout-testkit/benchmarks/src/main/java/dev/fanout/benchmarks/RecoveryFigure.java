// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Measures the operations that follow an incident, at two sizes, beside normal work and the leanest SQL. Figures are named
 * {@code recovery.OPERATION.SIZE.METRIC}, and are per entity, item or call.
 */
final class RecoveryFigure implements Figure {

    /** How often an operation on a single entity is repeated. */
    static final int CALLS = 10;

    private static final List<String> METRICS = List.of("time", "statements", "buffers");

    /** Measures one operation, and divides its costs by {@code units}. */
    @FunctionalInterface
    interface Meter {
        void measure(String operation, int units, Bench.Step work) throws SQLException;
    }

    /** Runs operations on a new database. */
    @FunctionalInterface
    private interface Scenario {
        void run(TestDatabase database, int size, Meter meter) throws SQLException;
    }

    @Override
    public String name() {
        return "recovery";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        int large = 2 * bench.form().queues().few();
        // The first round warms the JVM up.
        round(bench, large / 10, new LinkedHashSet<>(), new Rounds<>());
        for (int size : List.of(large / 10, large)) {
            Set<String> operations = new LinkedHashSet<>();
            Rounds<String> results = new Rounds<>();
            for (int round = 0; round < bench.form().drainRounds(); round++) {
                round(bench, size, operations, results);
            }
            for (String operation : operations) {
                for (String metric : METRICS) {
                    bench.figures()
                            .add(
                                    "recovery." + operation + "." + Form.sizeName(size) + "." + metric,
                                    results.median(operation + metric),
                                    metric.equals("time") ? "us" : metric);
                }
            }
        }
    }

    private static void round(Bench bench, int size, Set<String> operations, Rounds<String> results)
            throws SQLException {
        for (Scenario scenario : List.<Scenario>of(Incident::ofProjection, Incident::ofQueue, RecoveryFigure::byHand)) {
            try (TestDatabase database = bench.migratedDatabase()) {
                database.execute(Sql.named("track-statements"));
                scenario.run(database, size, (operation, units, work) -> {
                    database.execute(Sql.named("reset-statement-counts"));
                    long begun = System.nanoTime();
                    work.run();
                    results.add(operation + "time", (System.nanoTime() - begun) / 1e3 / units);
                    try (Connection connection = database.connect();
                            PreparedStatement query = connection.prepareStatement(Sql.named("recovery-sum-costs"));
                            ResultSet row = query.executeQuery()) {
                        row.next();
                        results.add(operation + "statements", row.getDouble(1) / units);
                        results.add(operation + "buffers", row.getDouble(2) / units);
                    }
                    operations.add(operation);
                });
            }
        }
    }

    private static void byHand(TestDatabase database, int size, Meter meter) throws SQLException {
        try (Connection connection = database.connect()) {
            database.execute(Sql.named("recovery-hand-create"));
            database.execute(Sql.named("recovery-hand-fill"), JobQueue.PAYLOAD, size);
            meter.measure("hand.list", size, () -> repeat(connection, "list", 1));
            meter.measure("hand.read", CALLS, () -> repeat(connection, "read", CALLS));
            meter.measure("hand.erase", CALLS, () -> repeat(connection, "erase", CALLS));
            meter.measure("hand.discard", size, () -> repeat(connection, "discard", 1));
            database.execute(Sql.named("recovery-hand-fill"), JobQueue.PAYLOAD, size);
            meter.measure("hand.take", size, () -> repeat(connection, "take", (size + 99) / 100));
        }
    }

    private static void repeat(Connection connection, String statement, int times) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(Sql.named("recovery-hand-" + statement))) {
            for (int i = 0; i < times; i++) {
                // The driver has fetched all rows when this returns.
                query.executeQuery().close();
            }
        }
    }
}
