// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;

/**
 * Measures the audit of a table against a query: the speed of a pass without a budget, and what the default budget adds to the
 * delivery latency. {@code -Dbench.audit.sizes=100000,1000000} replaces the sizes of the group {@code documents}.
 * {@code -Dbench.audit=pass,documents,latency} adds the audit of a child of documents, which needs a backfill.
 */
final class AuditFigure implements Figure {

    private static final String HEAP = "-Xmx128m";
    private static final int MAX_SAMPLES = 2_000;
    private static final double MEAN_PAUSE_NANOS = 1e9 / 50;

    @Override
    public String name() {
        return "audit";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        String property = System.getProperty("bench.audit.sizes", "");
        List<Integer> sizes = property.isBlank()
                ? bench.form().documents().sizes()
                : Arrays.stream(property.split(",")).map(Integer::valueOf).toList();
        bench.figures().remark("the passes run under " + HEAP);
        for (String part : System.getProperty("bench.audit", "pass,latency").split(",", -1)) {
            switch (part) {
                case "pass", "documents" -> passes(bench, part, sizes);
                case "latency" -> {
                    try (TestDatabase database = bench.server().createDatabase()) {
                        fill(database, sizes.get(0));
                        latency(bench, database, sizes.get(0));
                    }
                }
                default ->
                    throw new IllegalArgumentException(
                            "bench.audit has the part '" + part + "'; use pass, documents or latency");
            }
        }
    }

    private static void fill(TestDatabase database, int size) {
        database.execute(Sql.named("documents-create-tables"));
        database.execute(Sql.named("documents-insert-brand"), 1, 1, size);
        database.execute(Sql.named("audit-create-copy"));
        database.execute(Sql.named("vacuum-analyze"));
        database.execute(Sql.named("checkpoint"));
    }

    private static void passes(Bench bench, String part, List<Integer> sizes) {
        double firstRate = 0;
        for (int size : sizes) {
            try (TestDatabase database = bench.server().createDatabase()) {
                fill(database, size);
                double rate = passes(bench, part, database, size);
                if (firstRate == 0) {
                    firstRate = rate;
                } else {
                    bench.figures().add("audit." + part + "." + Form.sizeName(size) + ".flat", rate / firstRate, "x");
                }
            }
        }
    }

    /** Returns the entries per second. */
    private static double passes(Bench bench, String part, TestDatabase database, int entries) {
        try (ChildJvm process = ChildJvm.running(SmallAuditor.class)
                .options(HEAP, "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=4")
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .arguments(
                        Integer.toString(entries),
                        Integer.toString(bench.form().documents().backfills()),
                        Boolean.toString(part.equals("documents")))
                .start()) {
            MatchResult end = process.awaitLine("^audited (\\d+) (\\d+)$", Duration.ofMinutes(30));
            process.awaitExit(Duration.ofMinutes(1));
            double pass = Long.parseLong(end.group(1)) / 1e9;
            double loop = Long.parseLong(end.group(2)) / 1e9;
            String name = "audit." + part + "." + Form.sizeName(entries);
            bench.figures().add(name + ".ratio", loop / pass, "x");
            bench.figures().add(name + ".rate", entries / pass, "entries/s");
            bench.figures().add(name + ".loop", entries / loop, "entries/s");
            return entries / pass;
        }
    }

    /** Alternates which of the two runs first. A short additional run warms up. */
    private static void latency(Bench bench, TestDatabase database, int entries) throws SQLException {
        int samples = Math.min(Math.min(MAX_SAMPLES, entries), 5 * bench.form().samples());
        List<Double> audited = new ArrayList<>();
        List<Double> plain = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        p99(database, true, samples / 4);
        for (int round = 0; round < bench.form().rounds(); round++) {
            for (boolean audit : List.of(round % 2 == 0, round % 2 != 0)) {
                (audit ? audited : plain).add(p99(database, audit, samples));
            }
            ratios.add(audited.get(round) / plain.get(round));
        }
        bench.figures().add("audit.latency.ratio", Statistics.median(ratios), "x");
        bench.figures().add("audit.latency.p99", Statistics.median(audited), "ms");
        bench.figures().add("audit.latency.plain.p99", Statistics.median(plain), "ms");
    }

    /** Returns the milliseconds from a commit until the projection has written the copy, at 50 changes a second. */
    private static double p99(TestDatabase database, boolean audited, int samples) throws SQLException {
        Map<Long, Long> arrivals = new ConcurrentHashMap<>();
        try (HikariDataSource pool = Connections.pool(Address.of(database))) {
            Projection copy = event -> {
                long product = Long.parseLong(event.entity().id());
                try (Connection connection = pool.getConnection()) {
                    update(connection, "audit-copy-product", product);
                }
                arrivals.putIfAbsent(product, System.nanoTime());
                return Outcome.applied();
            };
            try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                    "products", s -> s.entities("product"))
                            .child(
                                    "copy",
                                    c -> audited
                                            ? c.of("products")
                                                    .projection(copy)
                                                    .audit(SmallAuditor.audit(pool)
                                                            .interval(Duration.ZERO))
                                            : c.of("products").projection(copy))
                            .build();
                    Connection connection = pool.getConnection()) {
                fanout.audits().remove("copy");
                fanout.start();
                connection.setAutoCommit(false);
                change(fanout, connection, samples);
                Bench.await("the first delivery", () -> !arrivals.isEmpty());
                Bench.await(
                        "the audit",
                        () -> !audited || fanout.audits().find("copy").isPresent());
                arrivals.clear();
                SplittableRandom random = new SplittableRandom(1);
                long[] committed = new long[samples];
                long due = System.nanoTime();
                for (int i = 0; i < samples; i++) {
                    due += (long) (random.nextExponential() * MEAN_PAUSE_NANOS);
                    Bench.pause(Duration.ofNanos(due - System.nanoTime()));
                    committed[i] = change(fanout, connection, i + 1L);
                }
                Bench.await("the deliveries", () -> arrivals.size() == samples);
                if (audited
                        && fanout.audits().find("copy").orElseThrow().error().isPresent()) {
                    throw new IllegalStateException(
                            "the audit fails: " + fanout.audits().find("copy"));
                }
                double[] millis = new double[samples];
                Arrays.setAll(millis, i -> (arrivals.getOrDefault(i + 1L, Long.MAX_VALUE) - committed[i]) / 1e6);
                return Statistics.percentile(millis, 0.99);
            }
        }
    }

    /** Returns the {@link System#nanoTime()} at which the commit returned. */
    private static long change(Fanout<Connection> fanout, Connection connection, long product) throws SQLException {
        update(connection, "documents-update-product-price", product);
        fanout.append(connection, Append.to("product", Long.toString(product)).eventJson("product.changed", "{}"));
        connection.commit();
        long committed = System.nanoTime();
        fanout.committed();
        return committed;
    }

    private static void update(Connection connection, String statementName, long product) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement(Sql.named(statementName))) {
            update.setLong(1, product);
            update.executeUpdate();
        }
    }
}
