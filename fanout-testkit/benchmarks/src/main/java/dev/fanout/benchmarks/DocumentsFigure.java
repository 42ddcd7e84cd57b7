// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.ProductNode.Write;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;
import java.util.regex.MatchResult;

/**
 * Measures documents: the backfill, the latency of a change, and what the triggers cost a writer.
 *
 * <p>The first brand has all products that are backfilled. Single-row changes go to the products of a second brand, which
 * is added afterwards.
 */
final class DocumentsFigure implements Figure {

    /** The products of the second brand. A round of latency samples changes each at most once. */
    private static final int SINGLES = 1_000;

    private static final double MEAN_PAUSE_NANOS = 1e9 / 50;

    /** One round's value for a kind of transaction. */
    @FunctionalInterface
    private interface Measurement {
        double of(Write write) throws SQLException;
    }

    /** The seconds of a backfill, and of reading the view. */
    private record Backfill(double seconds, double read) {}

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

    @Override
    public String name() {
        return "documents";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        List<Integer> sizes = bench.form().documents().sizes();
        int products = sizes.get(0);
        remarkLoad(bench);
        double rate;
        try (TestDatabase database = bench.server().createDatabase()) {
            rate = backfills(bench, database, products);
            database.execute(Sql.named("documents-insert-brand"), 2, products + 1, products + SINGLES);
            database.execute(Sql.named("documents-copy-products"));
            database.execute(Sql.named("vacuum-analyze"));
            Arrivals arrivals = new Arrivals(products);
            try (ProductNode node = new ProductNode(Address.of(database), arrivals::applied);
                    Connection connection = node.connect()) {
                node.start();
                node.awaitIdle();
                latency(bench, node, connection, arrivals);
                expansion(bench, node, connection, arrivals);
            }
            // The engine is stopped, so that only the writer's own work counts.
            try (ProductNode node = new ProductNode(Address.of(database), product -> {});
                    Connection connection = node.connect()) {
                triggers(bench, database, node, connection, products);
                bulk(bench, database, connection);
            }
        }
        for (int size : sizes.subList(1, sizes.size())) {
            try (TestDatabase database = bench.server().createDatabase()) {
                double flat = backfills(bench, database, size) / rate;
                bench.figures().add("documents.backfill." + Form.sizeName(size) + ".flat", flat, "x");
            }
        }
        remarkLoad(bench);
    }

    /** Returns the documents per second. The last round runs in the given database, and leaves it backfilled. */
    private static double backfills(Bench bench, TestDatabase last, int products) {
        List<Backfill> rounds = new ArrayList<>();
        for (int round = 1; round < bench.form().documents().backfills(); round++) {
            try (TestDatabase database = bench.server().createDatabase()) {
                rounds.add(backfill(database, products, rounds.size() % 2 == 0));
            }
        }
        rounds.add(backfill(last, products, rounds.size() % 2 == 0));
        String name = "documents.backfill." + Form.sizeName(products);
        double rate = median(rounds, round -> products / round.seconds());
        bench.figures().add(name + ".ratio", median(rounds, round -> round.read() / round.seconds()), "x");
        bench.figures().add(name + ".rate", rate, "documents/s");
        bench.figures().add(name + ".read", median(rounds, round -> products / round.read()), "documents/s");
        return rate;
    }

    private static Backfill backfill(TestDatabase database, int products, boolean readFirst) {
        database.execute(Sql.named("documents-create-tables"));
        database.execute(Sql.named("documents-insert-brand"), 1, 1, products);
        database.execute(Sql.named("vacuum-analyze"));
        database.execute(Sql.named("checkpoint"));
        try (ChildJvm process = ChildJvm.running(SmallBackfiller.class)
                .options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=4")
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .arguments(Integer.toString(products), Boolean.toString(readFirst))
                .start()) {
            MatchResult end = process.awaitLine("^backfilled (\\d+) (\\d+)$", Duration.ofMinutes(30));
            process.awaitExit(Duration.ofMinutes(1));
            return new Backfill(Long.parseLong(end.group(1)) / 1e9, Long.parseLong(end.group(2)) / 1e9);
        }
    }

    private static void latency(Bench bench, ProductNode node, Connection connection, Arrivals arrivals)
            throws SQLException {
        int samples = Math.min(bench.form().samples(), SINGLES);
        List<Write> writes = List.of(Write.TRIGGER, Write.APPEND, Write.APPEND_UNSIGNALLED);
        List<Map<Write, Double>> rounds = alternate(bench.form().rounds(), writes, write -> {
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
        figures.add("documents.latency.ratio", median(rounds, r -> ratio(r, Write.APPEND)), "x");
        figures.add(
                "documents.latency.unsignalled.ratio", median(rounds, r -> ratio(r, Write.APPEND_UNSIGNALLED)), "x");
        figures.add("documents.latency.p50", median(rounds, r -> value(r, Write.TRIGGER)), "ms");
        figures.add("documents.latency.append.p50", median(rounds, r -> value(r, Write.APPEND)), "ms");
        figures.add("documents.latency.unsignalled.p50", median(rounds, r -> value(r, Write.APPEND_UNSIGNALLED)), "ms");
    }

    /** Renames the first brand, and makes one ordinary change after another until all its documents have arrived. */
    private static void expansion(Bench bench, ProductNode node, Connection connection, Arrivals arrivals)
            throws SQLException {
        node.awaitIdle();
        arrivals.ofFirstBrand.set(0);
        List<Double> millis = new ArrayList<>();
        long start = System.nanoTime();
        commit(connection, "documents-rename-brand");
        do {
            if (System.nanoTime() - start > Duration.ofMinutes(10).toNanos()) {
                throw new IllegalStateException("only " + arrivals.ofFirstBrand + " renamed documents have arrived");
            }
            long product = arrivals.firstBrand + 1L + millis.size() % SINGLES;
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

    /** Each cost is the server CPU of a transaction, less that of the same update on the table without triggers. */
    private static void triggers(
            Bench bench, TestDatabase database, ProductNode node, Connection connection, int products)
            throws SQLException {
        Form.Documents form = bench.form().documents();
        database.execute(Sql.named("vacuum-analyze"));
        database.execute(Sql.named("checkpoint"));
        List<Write> writes =
                List.of(Write.PLAIN, Write.TRIGGER, Write.APPEND_UNSIGNALLED, Write.PLAIN_UNUSED, Write.TRIGGER_UNUSED);
        long before = database.number(Sql.named("documents-count-outbox"));
        List<Map<Write, Double>> rounds = alternate(form.updateRounds(), writes, write -> {
            double start = bench.serverCpuMillis();
            for (int i = 0; i < form.updates(); i++) {
                node.write(connection, write, products + 1L + i % SINGLES);
            }
            return (bench.serverCpuMillis() - start) / form.updates();
        });
        long events = database.number(Sql.named("documents-count-outbox")) - before;
        long expected = 2L * form.updates() * (form.updateRounds() + 1);
        if (events != expected) {
            throw new IllegalStateException("triggers and appends wrote " + events + " events instead of " + expected);
        }
        ToDoubleFunction<Map<Write, Double>> append = r -> value(r, Write.APPEND_UNSIGNALLED) - value(r, Write.PLAIN);
        ToDoubleFunction<Map<Write, Double>> used = r -> value(r, Write.TRIGGER) - value(r, Write.PLAIN);
        ToDoubleFunction<Map<Write, Double>> unused =
                r -> value(r, Write.TRIGGER_UNUSED) - value(r, Write.PLAIN_UNUSED);
        Figures figures = bench.figures();
        figures.add(
                "documents.trigger.ratio", median(rounds, r -> used.applyAsDouble(r) / append.applyAsDouble(r)), "x");
        figures.add(
                "documents.trigger.unused.ratio",
                median(rounds, r -> unused.applyAsDouble(r) / append.applyAsDouble(r)),
                "x");
        figures.add("documents.trigger.cpu", median(rounds, used), "ms");
        figures.add("documents.trigger.unused.cpu", median(rounds, unused), "ms");
        figures.add("documents.trigger.append.cpu", median(rounds, append), "ms");
        figures.add("documents.trigger.plain.cpu", median(rounds, r -> value(r, Write.PLAIN)), "ms");
    }

    private static void bulk(Bench bench, TestDatabase database, Connection connection) throws SQLException {
        List<Map<Write, Double>> rounds =
                alternate(bench.form().rounds(), List.of(Write.PLAIN, Write.TRIGGER), write -> {
                    database.execute(Sql.named("vacuum"));
                    database.execute(Sql.named("checkpoint"));
                    long start = System.nanoTime();
                    commit(
                            connection,
                            write == Write.PLAIN
                                    ? "documents-update-plain-product-prices"
                                    : "documents-update-product-prices");
                    return (System.nanoTime() - start) / 1e6;
                });
        bench.figures().add("documents.bulk.ratio", median(rounds, r -> ratio(r, Write.PLAIN)), "x");
        bench.figures().add("documents.bulk.trigger", median(rounds, r -> value(r, Write.TRIGGER)), "ms");
        bench.figures().add("documents.bulk.plain", median(rounds, r -> value(r, Write.PLAIN)), "ms");
    }

    /** Measures each kind once per round, in a rotating order. An additional first round warms up, and is dropped. */
    private static List<Map<Write, Double>> alternate(int count, List<Write> writes, Measurement measurement)
            throws SQLException {
        List<Write> order = new ArrayList<>(writes);
        List<Map<Write, Double>> rounds = new ArrayList<>();
        for (int round = 0; round <= count; round++) {
            Map<Write, Double> values = new EnumMap<>(Write.class);
            for (Write write : order) {
                values.put(write, measurement.of(write));
            }
            rounds.add(values);
            Collections.rotate(order, 1);
        }
        return rounds.subList(1, rounds.size());
    }

    private static double value(Map<Write, Double> round, Write write) {
        return round.getOrDefault(write, Double.NaN);
    }

    private static double ratio(Map<Write, Double> round, Write baseline) {
        return value(round, Write.TRIGGER) / value(round, baseline);
    }

    private static <R> double median(List<R> rounds, ToDoubleFunction<R> figure) {
        return Statistics.median(rounds.stream().map(figure::applyAsDouble).toList());
    }

    private static void commit(Connection connection, String statementName) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(Sql.named(statementName));
        }
        connection.commit();
    }

    private static void remarkLoad(Bench bench) {
        bench.figures()
                .remark("load average "
                        + ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
    }
}
