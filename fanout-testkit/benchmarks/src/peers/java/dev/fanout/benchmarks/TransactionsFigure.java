// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;

/**
 * Compares transactional handlers with hand-written code, Spring Modulith and another build, on a local and a remote database.
 * The property {@code bench.transactions} selects parts, with commas between their names.
 */
final class TransactionsFigure implements Figure {

    static final String LOCAL = "transactions.local.";
    static final String REMOTE = "transactions.remote.";
    private static final List<String> PARTS = List.of("single", "lists");
    private static final String FIRST = "transactions.first.";
    private static final int WARM_UP_BACKLOGS = 20;
    private static final int WARM_UP_BACKLOG = 5_000;

    /** A handler in a library's process. */
    private record Handler(InsertProcess process, Class<?> type) {}

    @Override
    public String name() {
        return "transactions";
    }

    @Override
    public void measure(Bench bench) {
        String property = System.getProperty("bench.transactions", "");
        List<String> selected = property.isBlank() ? PARTS : List.of(property.split(",", -1));
        if (!PARTS.containsAll(selected)) {
            throw new IllegalArgumentException(
                    "bench.transactions=" + property + " names an unknown part: use some of " + PARTS);
        }
        if (selected.contains("single")) {
            bench.attempt("transactions single", () -> singleEvents(bench));
        }
        if (selected.contains("lists")) {
            bench.attempt("transactions lists", () -> ListComparison.measure(bench));
        }
    }

    private static void singleEvents(Bench bench) {
        String checkout = System.getProperty("bench.baseline", "");
        Duration window = bench.form().measured();
        try (InsertProcess fanout = new InsertProcess(InsertProcess.classPath(""), window, InsertProcess.options());
                InsertProcess baseline =
                        checkout.isBlank() ? null : new InsertProcess(InsertProcess.classPath(checkout), window);
                InsertProcess modulith = new InsertProcess(InsertProcess.classPath(""), window)) {
            Map<String, InsertProcess> builds =
                    baseline == null ? Map.of("fanout", fanout) : Map.of("fanout", fanout, "baseline", baseline);
            Map<String, Handler> eight = handlers(builds, InsertApplication.EightThreads.class);
            eight.put("modulith", new Handler(modulith, InsertApplication.Modulith.class));
            warmUp(bench, eight);
            for (String place : List.of(LOCAL, REMOTE)) {
                bench.attempt(place + "rates", () -> {
                    rates(bench, place + "eight.", eight, 8);
                    rates(bench, place + "one.", handlers(builds, InsertApplication.OneThread.class), 1);
                    rates(bench, place + "shared.", handlers(builds, InsertApplication.Shared.class), 0);
                });
            }
        }
        bench.attempt("round trips and requests", () -> requests(bench));
    }

    private static Map<String, Handler> handlers(Map<String, InsertProcess> builds, Class<?> type) {
        Map<String, Handler> handlers = new TreeMap<>();
        builds.forEach((name, process) -> handlers.put(name, new Handler(process, type)));
        return handlers;
    }

    /** Reports the rate of each JVM's first backlog, and delivers more until its code is compiled. */
    private static void warmUp(Bench bench, Map<String, Handler> handlers) {
        handlers.forEach((name, handler) -> {
            try (DistantDatabase database = new DistantDatabase(bench, false)) {
                for (int i = 0; i < WARM_UP_BACKLOGS; i++) {
                    double rate = handler.process().rate(handler.type(), database.url(), warmUpBacklog(bench));
                    if (i == 0) {
                        bench.figures().add(FIRST + name, rate, "events/s");
                    }
                }
                handler.process().closeApplications();
            }
        });
    }

    /** Compares handlers on new databases, and unless {@code threads} is 0, code by hand on that many threads. */
    private static void rates(Bench bench, String prefix, Map<String, Handler> handlers, int threads)
            throws SQLException {
        boolean remote = prefix.startsWith(REMOTE);
        List<DistantDatabase> databases = new ArrayList<>();
        try (DistantDatabase ofHand = new DistantDatabase(bench, remote);
                InsertWorkload hand = ofHand.workload()) {
            Map<String, DoubleSupplier> ways = new LinkedHashMap<>();
            handlers.forEach((name, handler) -> {
                DistantDatabase database = new DistantDatabase(bench, remote);
                databases.add(database);
                ways.put(name, () -> handler.process().rate(handler.type(), database.url(), 0));
            });
            if (threads > 0) {
                hand.pool().setConnectionInitSql(Sql.named("transactions-commit-asynchronously"));
                ways.put("hand", () -> hand.rate(shortWindow(bench), new HandTransactions(hand, threads, false)));
                ways.put("pipelined", () -> hand.rate(shortWindow(bench), new HandTransactions(hand, threads, true)));
            }
            compare(bench, prefix, "events/s", ways);
        } finally {
            handlers.values().forEach(handler -> handler.process().closeApplications());
            databases.forEach(DistantDatabase::close);
        }
    }

    /** Runs in this JVM, whose proxy counts the round trips. */
    private static void requests(Bench bench) throws SQLException {
        Duration window = shortWindow(bench);
        try (DistantDatabase ofFanout = new DistantDatabase(bench, true);
                DistantDatabase ofModulith = new DistantDatabase(bench, true);
                InsertApplication fanout = new InsertApplication(
                        InsertApplication.EightThreads.class, ofFanout.workload(), "fanout.publish=at-commit");
                InsertApplication modulith =
                        new InsertApplication(InsertApplication.Modulith.class, ofModulith.workload())) {
            bench.figures().add(REMOTE + "ping", ofFanout.roundTripMillis(), "ms");
            Map<String, DoubleSupplier> ways = new TreeMap<>();
            Map.of("fanout", fanout, "modulith", modulith).forEach((name, application) -> {
                application.rate(warmUpBacklog(bench));
                bench.figures().add(REMOTE + "added." + name, application.addedRoundTrips(), "trips/event");
                ways.put(name, () -> application.requestMillis(window));
            });
            compare(bench, REMOTE + "request.", "ms", ways);
        }
    }

    /** Only the form {@code toy} has a smaller backlog. */
    private static int warmUpBacklog(Bench bench) {
        return Math.min(WARM_UP_BACKLOG, bench.form().snapshot() / 10);
    }

    private static Duration shortWindow(Bench bench) {
        return bench.form().measured().dividedBy(4);
    }

    /** Alternates the ways, and reports their medians and the median ratios of {@code fanout} to the others. */
    static void compare(Bench bench, String prefix, String unit, Map<String, DoubleSupplier> ways) throws SQLException {
        List<String> names = List.copyOf(ways.keySet());
        Rounds.Measurement<String> measurement =
                name -> Objects.requireNonNull(ways.get(name)).getAsDouble();
        int count = bench.form().comparison().appendRounds();
        // The dropped rounds warm up the connections, and find the sizes of the backlogs.
        Rounds.alternate(2, names, measurement);
        Rounds<String> rounds = Rounds.alternate(count, names, measurement);
        names.forEach(name -> bench.figures().add(prefix + name, rounds.median(name), unit));
        for (String name : names) {
            if (!name.equals("fanout")) {
                bench.figures().add(prefix + "ratio." + name, rounds.medianRatio("fanout", name), "x");
            }
        }
    }
}
