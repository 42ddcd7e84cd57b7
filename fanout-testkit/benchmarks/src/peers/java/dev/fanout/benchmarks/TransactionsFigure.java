// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleSupplier;

/** Compares transactional handlers with hand-written code, Spring Modulith and another build, on a local and a remote database. */
final class TransactionsFigure implements Figure {

    private static final String LOCAL = "transactions.local.";
    private static final String REMOTE = "transactions.remote.";
    private static final String AT_COMMIT = "fanout.publish=at-commit";

    @Override
    public String name() {
        return "transactions";
    }

    @Override
    public void measure(Bench bench) {
        // The remote rounds come first, because they depend less on how much the JVM has compiled.
        bench.attempt("remote transactions per event", () -> perEvent(bench, true));
        bench.attempt("local transactions per event", () -> perEvent(bench, false));
        bench.attempt("shared transactions", () -> shared(bench));
    }

    private static void perEvent(Bench bench, boolean remote) throws SQLException {
        String prefix = remote ? REMOTE : LOCAL;
        Duration window = window(bench);
        try (DistantDatabase ofHand = new DistantDatabase(bench, remote);
                DistantDatabase ofOne = new DistantDatabase(bench, remote);
                DistantDatabase ofEight = new DistantDatabase(bench, remote);
                DistantDatabase ofModulith = new DistantDatabase(bench, remote);
                InsertWorkload hand = ofHand.workload();
                InsertApplication one =
                        new InsertApplication(InsertApplication.OneThread.class, ofOne.workload(), AT_COMMIT);
                InsertApplication eight =
                        new InsertApplication(InsertApplication.EightThreads.class, ofEight.workload(), AT_COMMIT);
                InsertApplication modulith =
                        new InsertApplication(InsertApplication.Modulith.class, ofModulith.workload())) {
            hand.pool().setConnectionInitSql(Sql.named("transactions-commit-asynchronously"));
            Map<String, DoubleSupplier> ways = new LinkedHashMap<>();
            for (int threads : List.of(1, 8)) {
                ways.put(
                        "hand" + threads,
                        () -> hand.rate(window.dividedBy(2), new HandTransactions(hand, threads, false)));
                ways.put(
                        "pipelined" + threads,
                        () -> hand.rate(window.dividedBy(2), new HandTransactions(hand, threads, true)));
                ways.put("fanout" + threads, () -> (threads == 1 ? one : eight).rate(window));
            }
            ways.put("modulith", () -> modulith.rate(window));
            Rounds<String> rates = compare(bench, prefix, "events/s", ways);
            for (int threads : List.of(1, 8)) {
                ratio(bench, prefix, rates, "fanout" + threads, "hand" + threads);
                ratio(bench, prefix, rates, "fanout" + threads, "pipelined" + threads);
            }
            ratio(bench, prefix, rates, "fanout8", "modulith");
            bench.figures().add(prefix + "ping", ofHand.roundTripMillis(), "ms");
            if (remote) {
                bench.figures().add(prefix + "added.fanout1", one.addedRoundTrips(), "trips/event");
                bench.figures().add(prefix + "added.fanout8", eight.addedRoundTrips(), "trips/event");
                bench.figures().add(prefix + "added.modulith", modulith.addedRoundTrips(), "trips/event");
                Rounds<String> millis = compare(
                        bench,
                        prefix + "request.",
                        "ms",
                        Map.of(
                                "fanout",
                                () -> eight.requestMillis(window.dividedBy(2)),
                                "modulith",
                                () -> modulith.requestMillis(window.dividedBy(2))));
                ratio(bench, prefix + "request.", millis, "fanout", "modulith");
            }
        }
    }

    /** Both builds get a new JVM, so that neither is warmer. Without a baseline, the ratio shows the noise. */
    private static void shared(Bench bench) throws SQLException {
        String checkout = System.getProperty("bench.baseline", "");
        String other = checkout.isBlank() ? "itself" : "baseline";
        try (DistantDatabase remote = new DistantDatabase(bench, true);
                DistantDatabase otherRemote = new DistantDatabase(bench, true);
                DistantDatabase local = new DistantDatabase(bench, false);
                DistantDatabase otherLocal = new DistantDatabase(bench, false);
                SharedTransactionsProcess current = new SharedTransactionsProcess("", window(bench));
                SharedTransactionsProcess baseline = new SharedTransactionsProcess(checkout, window(bench))) {
            for (String prefix : List.of(REMOTE, LOCAL)) {
                String url = (prefix.equals(REMOTE) ? remote : local).url();
                String otherUrl = (prefix.equals(REMOTE) ? otherRemote : otherLocal).url();
                Rounds<String> rates = compare(
                        bench,
                        prefix,
                        "events/s",
                        Map.of("shared", () -> current.rate(url), other, () -> baseline.rate(otherUrl)));
                ratio(bench, prefix, rates, "shared", other);
            }
        }
    }

    private static Duration window(Bench bench) {
        return bench.form().measured().multipliedBy(2).dividedBy(5);
    }

    private static Rounds<String> compare(Bench bench, String prefix, String unit, Map<String, DoubleSupplier> ways)
            throws SQLException {
        List<String> names = List.copyOf(ways.keySet());
        Rounds.Measurement<String> measurement =
                name -> Objects.requireNonNull(ways.get(name)).getAsDouble();
        int count = bench.form().comparison().appendRounds();
        // The dropped rounds warm up the JVM, and find the sizes of the backlogs.
        Rounds.alternate((count + 1) / 2, names, measurement);
        Rounds<String> rounds = Rounds.alternate(count, names, measurement);
        names.forEach(name -> bench.figures().add(prefix + name, rounds.median(name), unit));
        return rounds;
    }

    private static void ratio(Bench bench, String prefix, Rounds<String> rounds, String way, String beside) {
        bench.figures().add(prefix + "ratio." + way + "." + beside, rounds.medianRatio(way, beside), "x");
    }
}
