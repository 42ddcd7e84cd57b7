// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.ProductNode.Write;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Measures the time from a commit until a child applies the changed document. */
final class DocumentLatency {

    static final double MEAN_PAUSE_NANOS = 1e9 / 50;

    @FunctionalInterface
    private interface Scenario {
        void run(Bench bench, ProductNode node, Connection connection, Arrivals arrivals) throws SQLException;
    }

    /** What the children have applied. */
    private static final class Arrivals {
        private final int firstBrand;
        private final AtomicLong ofFirstBrand = new AtomicLong();
        private final Map<Long, Long> times = new ConcurrentHashMap<>();

        Arrivals(int firstBrand) {
            this.firstBrand = firstBrand;
        }

        void applied(long product) {
            if (product <= firstBrand) {
                ofFirstBrand.incrementAndGet();
            } else {
                times.putIfAbsent(product, System.nanoTime());
            }
        }

        /** Waits for a product of the second brand, and returns the milliseconds since the commit. */
        double millis(long product, long committed) {
            Bench.await("product " + product, () -> times.containsKey(product));
            return (times.getOrDefault(product, Long.MAX_VALUE) - committed) / 1e6;
        }
    }

    private DocumentLatency() {}

    static void paced(Bench bench, ProductDatabases databases) throws SQLException {
        afterBackfill(bench, databases, bench.form().documents().sizes().get(0) / 10, DocumentLatency::latency);
    }

    static void duringExpansion(Bench bench, ProductDatabases databases) throws SQLException {
        afterBackfill(bench, databases, bench.form().documents().sizes().get(0), DocumentLatency::expansion);
    }

    private static void afterBackfill(Bench bench, ProductDatabases databases, int firstBrand, Scenario scenario)
            throws SQLException {
        Arrivals arrivals = new Arrivals(firstBrand);
        try (TestDatabase database = databases.withSingles(firstBrand);
                ProductNode node = ProductNode.reporting(Address.of(database), arrivals::applied);
                Connection connection = node.connect()) {
            node.start();
            node.awaitIdle();
            database.execute(Sql.named("vacuum-analyze"));
            scenario.run(bench, node, connection, arrivals);
        }
    }

    private static void latency(Bench bench, ProductNode node, Connection connection, Arrivals arrivals)
            throws SQLException {
        int samples = Math.min(bench.form().samples(), ProductDatabases.SINGLES);
        List<Write> writes = List.of(Write.TRIGGER, Write.APPEND, Write.APPEND_UNSIGNALLED);
        Rounds<Write> rounds = Rounds.afterWarmUp(bench.form().rounds(), writes, write -> {
            arrivals.times.clear();
            SplittableRandom random = new SplittableRandom(1);
            long[] committed = new long[samples];
            long due = System.nanoTime();
            for (int i = 0; i < samples; i++) {
                due += (long) (random.nextExponential() * MEAN_PAUSE_NANOS);
                Bench.pause(Duration.ofNanos(due - System.nanoTime()));
                committed[i] = node.write(connection, write, arrivals.firstBrand + 1L + i);
            }
            double[] millis = new double[samples];
            for (int i = 0; i < samples; i++) {
                millis[i] = arrivals.millis(arrivals.firstBrand + 1L + i, committed[i]);
            }
            return Statistics.percentile(millis, 0.5);
        });
        Figures figures = bench.figures();
        figures.add("documents.latency.ratio", rounds.medianRatio(Write.TRIGGER, Write.APPEND), "x");
        figures.add(
                "documents.latency.unsignalled.ratio",
                rounds.medianRatio(Write.TRIGGER, Write.APPEND_UNSIGNALLED),
                "x");
        figures.add("documents.latency.p50", rounds.median(Write.TRIGGER), "ms");
        figures.add("documents.latency.append.p50", rounds.median(Write.APPEND), "ms");
        figures.add("documents.latency.unsignalled.p50", rounds.median(Write.APPEND_UNSIGNALLED), "ms");
    }

    /** Renames the first brand, and makes one ordinary change after another until all its documents have arrived. */
    private static void expansion(Bench bench, ProductNode node, Connection connection, Arrivals arrivals)
            throws SQLException {
        node.awaitIdle();
        arrivals.ofFirstBrand.set(0);
        List<Double> millis = new ArrayList<>();
        long start = System.nanoTime();
        ProductNode.commit(connection, "documents-rename-brand");
        do {
            if (System.nanoTime() - start > Duration.ofMinutes(10).toNanos()) {
                throw new IllegalStateException("only " + arrivals.ofFirstBrand + " renamed documents have arrived");
            }
            long product = arrivals.firstBrand + 1L + millis.size() % ProductDatabases.SINGLES;
            arrivals.times.clear();
            millis.add(arrivals.millis(product, node.write(connection, Write.TRIGGER, product)));
            Bench.pause(Duration.ofMillis(100));
        } while (arrivals.ofFirstBrand.get() < arrivals.firstBrand);
        Figures figures = bench.figures();
        figures.add("documents.expansion.max", Collections.max(millis), "ms");
        figures.add("documents.expansion.p50", Statistics.median(millis), "ms");
        figures.add("documents.expansion.samples", millis.size(), "changes");
        figures.add("documents.expansion.time", (System.nanoTime() - start) / 1e9, "s");
        node.awaitIdle();
    }
}
