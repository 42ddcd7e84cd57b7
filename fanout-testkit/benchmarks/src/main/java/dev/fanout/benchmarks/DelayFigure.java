// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;

/**
 * Compares the statements and the live heap of two idle engines that run at the same time: one has many delayed records
 * pending, the other has one. {@code -Dbench.delayed=1000000} replaces the form's number of records.
 */
final class DelayFigure implements Figure {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Override
    public String name() {
        return "delay";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        String property = System.getProperty("bench.delayed", "");
        int pending = property.isBlank() ? bench.form().children().delayed() : Integer.parseInt(property);
        try (TestDatabase full = bench.migratedDatabase();
                TestDatabase empty = bench.migratedDatabase()) {
            fill(full, pending);
            fill(empty, 1);
            // Both start together, so that the same periodic work falls into the counted time.
            try (ChildJvm many = start(full);
                    ChildJvm one = start(empty)) {
                many.awaitLine("^started$", TIMEOUT);
                one.awaitLine("^started$", TIMEOUT);
                // A new engine still opens connections in its first seconds.
                Duration counted = bench.form().children().delayIdle();
                Bench.pause(IdleFigure.SETTLE.plus(counted.dividedBy(2)));
                reportStatements(bench, pending, full, empty);
                double heap = liveHeap(many);
                bench.figures().add("delay.heap", heap / liveHeap(one), "x");
                bench.figures().add("delay.heap.size", heap / 1e6, "MB");
            }
        }
    }

    private static void fill(TestDatabase database, int records) throws SQLException {
        try (Family family = Family.start(database, Map.of(DelayedNode.CHILD, DelayedNode::delayed))) {
            family.fill(records);
        }
    }

    /** The serial collector reports the live heap exactly, where G1 rounds large arrays up to whole regions. */
    private static ChildJvm start(TestDatabase database) {
        return ChildJvm.running(DelayedNode.class)
                .options("-Xmx128m", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-XX:+ExitOnOutOfMemoryError")
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .start();
    }

    private static double liveHeap(ChildJvm node) {
        node.send("heap");
        return Double.parseDouble(node.awaitLine("^heap (\\d+)$", TIMEOUT).group(1));
    }

    private static void reportStatements(Bench bench, int pending, TestDatabase full, TestDatabase empty) {
        LoggedStatements logged =
                LoggedStatements.during(bench, bench.form().children().delayIdle());
        double many = logged.perMinute(full);
        double one = logged.perMinute(empty);
        bench.figures().add("delay.idle", many / one, "x");
        bench.figures().add("delay.idle.pending", pending, "events");
        bench.figures().add("delay.idle.statements", many, "statements/min");
        bench.figures().remark("delay.idle: " + logged.byName(full) + " beside " + logged.byName(empty));
    }
}
