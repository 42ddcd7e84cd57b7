// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;

/** The part {@code lists} of the group {@code transactions}: a list handler, Spring Modulith and {@link HandLists}. */
final class ListComparison {

    /** The length of each contender's warm-up, in windows. The loop has little code to compile. */
    private static final Map<String, Integer> WARM_UP_WINDOWS = Map.of("fanout", 10, "modulith", 10, "hand", 2);

    /** Uses the contenders, each of which drains a backlog and returns its rate. */
    private interface Drains {
        void run(Map<String, DoubleSupplier> contenders) throws SQLException;
    }

    private final Bench bench;
    private final InsertProcess fanout;
    private final InsertProcess modulith;

    private ListComparison(Bench bench, InsertProcess fanout, InsertProcess modulith) {
        this.bench = bench;
        this.fanout = fanout;
        this.modulith = modulith;
    }

    static void measure(Bench bench) throws SQLException {
        Duration window = bench.form().measured();
        try (InsertProcess fanout = new InsertProcess(InsertProcess.classPath(""), window, InsertProcess.options());
                InsertProcess modulith = new InsertProcess(InsertProcess.classPath(""), window)) {
            ListComparison comparison = new ListComparison(bench, fanout, modulith);
            comparison.onNewDatabases(false, contenders -> contenders.forEach(comparison::warmUp));
            comparison.compare(TransactionsFigure.LOCAL + "lists.", false);
            comparison.compare(TransactionsFigure.REMOTE + "lists.", true);
        }
    }

    private void warmUp(String name, DoubleSupplier drain) {
        long length = bench.form().measured().toNanos() * WARM_UP_WINDOWS.getOrDefault(name, 0);
        long begun = System.nanoTime();
        do {
            printed(name, drain);
        } while (System.nanoTime() - begun < length);
    }

    private void compare(String prefix, boolean remote) throws SQLException {
        onNewDatabases(remote, contenders -> {
            contenders.replaceAll((name, drain) -> () -> printed(name, drain));
            TransactionsFigure.compare(bench, prefix, "events/s", contenders);
        });
    }

    private void onNewDatabases(boolean remote, Drains drains) throws SQLException {
        try (DistantDatabase ofFanout = new DistantDatabase(bench, remote);
                DistantDatabase ofModulith = new DistantDatabase(bench, remote);
                DistantDatabase ofHand = new DistantDatabase(bench, remote);
                InsertWorkload hand = ofHand.workload()) {
            hand.pool().setConnectionInitSql(Sql.named("transactions-commit-asynchronously"));
            Map<String, DoubleSupplier> contenders = new LinkedHashMap<>();
            contenders.put("fanout", () -> fanout.rate(InsertApplication.Lists.class, ofFanout.url(), 0));
            contenders.put("modulith", () -> modulith.rate(InsertApplication.Modulith.class, ofModulith.url(), 0));
            contenders.put("hand", () -> hand.rate(bench.form().measured(), new HandLists(hand)));
            try {
                drains.run(contenders);
            } finally {
                fanout.closeApplications();
                modulith.closeApplications();
            }
        }
    }

    /** Prints each drain, which shows the spread and whether the warm-up was long enough. */
    private double printed(String name, DoubleSupplier drain) {
        long begun = System.nanoTime();
        double rate = drain.getAsDouble();
        long millis = (System.nanoTime() - begun) / 1_000_000;
        bench.figures()
                .remark(String.format(
                        Locale.ROOT,
                        "%s: %.0f events/s; filling, draining and checking took %d ms",
                        name,
                        rate,
                        millis));
        return rate;
    }
}
