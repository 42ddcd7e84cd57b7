// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static dev.fanout.benchmarks.Ways.FANOUT;
import static dev.fanout.benchmarks.Ways.FANOUT_UNSIGNALLED;
import static dev.fanout.benchmarks.Ways.LOOP_BY_HAND;
import static dev.fanout.benchmarks.Ways.ROWS_BY_HAND;

import dev.fanout.benchmarks.PacedAppends.Commit;
import dev.fanout.benchmarks.Way.Appender;
import dev.fanout.benchmarks.Way.Delivery;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures server CPU time, latency and statements per event at the rates of an ordinary service. One thread appends at
 * the times of a Poisson process.
 */
final class PacedFigure implements Figure {

    private static final int LOW_RATE = 50;
    private static final int HIGH_RATE = 400;

    private record Result(double cpuMillis, double p50, double p99) {}

    @Override
    public String name() {
        return "paced";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        Duration time = bench.form().comparison().paced();
        compare(bench, bench.withPeers(ROWS_BY_HAND, LOOP_BY_HAND, FANOUT), HIGH_RATE, time.dividedBy(2));
        compare(bench, bench.withPeers(ROWS_BY_HAND, LOOP_BY_HAND, FANOUT, FANOUT_UNSIGNALLED), LOW_RATE, time);
        countStatements(bench);
    }

    private static void compare(Bench bench, List<Contender> contenders, int rate, Duration time) throws SQLException {
        Rounds<Contender> cpu = new Rounds<>();
        Rounds<Contender> p50 = new Rounds<>();
        Rounds<Contender> p99 = new Rounds<>();
        for (int round = 0; round < bench.form().comparison().rounds(); round++) {
            for (Contender contender : Bench.inTurn(round, contenders)) {
                Result result = run(bench, contender, rate, time);
                cpu.add(contender, result.cpuMillis());
                p50.add(contender, result.p50());
                p99.add(contender, result.p99());
            }
        }
        List<Contender> delivering = contenders.subList(1, contenders.size());
        report(bench, "paced." + rate + ".cpu", cpu, contenders);
        report(bench, "paced." + rate + ".p50", p50, delivering);
        report(bench, "paced." + rate + ".p99", p99, delivering);
    }

    private static void report(Bench bench, String name, Rounds<Contender> rounds, List<Contender> contenders) {
        contenders.forEach(one -> bench.figures().add(name + "." + one.key(), rounds.median(one), "ms"));
        bench.figures().add(name + ".ratio", rounds.medianRatio(FANOUT, LOOP_BY_HAND), "x");
    }

    private static Result run(Bench bench, Contender contender, int rate, Duration time) throws SQLException {
        Map<String, Long> applied = new ConcurrentHashMap<>();
        return bench.fresh(contender, (way, database) -> {
            if (contender == ROWS_BY_HAND) {
                try (Appender appender = way.appender()) {
                    warmUp(bench, database, appender);
                    double before = bench.serverCpuMillis();
                    int events = append(appender, rate, time).size();
                    return new Result((bench.serverCpuMillis() - before) / events, Double.NaN, Double.NaN);
                }
            }
            try (Delivery delivery =
                            way.deliver((entity, version) -> applied.put(entity + "/" + version, System.nanoTime()));
                    Appender appender = way.appender()) {
                Bench.await("a consumer that is ready", () -> delivery.readyAt() != 0);
                int earlier = warmUp(bench, database, appender);
                Bench.await("the warm-up", applied::size, earlier);
                double before = bench.serverCpuMillis();
                List<Commit> commits = append(appender, rate, time);
                Bench.await("the last event", applied::size, (long) earlier + commits.size());
                double cpu = bench.serverCpuMillis() - before;
                double[] latencies = commits.stream()
                        .mapToDouble(one -> (applied.getOrDefault(one.event(), Long.MAX_VALUE) - one.at()) / 1e6)
                        .toArray();
                return new Result(
                        cpu / commits.size(),
                        Statistics.percentile(latencies, 0.50),
                        Statistics.percentile(latencies, 0.99));
            }
        });
    }

    /** Appends once to every entity, so that entities exist and statements are prepared. Returns the event count. */
    private static int warmUp(Bench bench, TestDatabase database, Appender appender) throws SQLException {
        int entities = Math.min(Payloads.ENTITIES, 20 * bench.form().warmUpSamples());
        for (int entity = 0; entity < entities; entity++) {
            appender.append(Payloads.entity(entity), Payloads.document());
        }
        // Autovacuum would do this in a running service. The hand-written loop's join needs the statistics.
        database.execute(Sql.named("analyze"));
        return entities
                + append(appender, LOW_RATE, bench.form().comparison().warmUp()).size();
    }

    private static List<Commit> append(Appender appender, int rate, Duration time) throws SQLException {
        SplittableRandom random = new SplittableRandom(rate);
        List<Commit> commits = new ArrayList<>();
        long begun = System.nanoTime();
        for (long due = 0; due < time.toNanos(); due += (long) (random.nextExponential() * 1e9 / rate)) {
            Bench.pause(Duration.ofNanos(begun + due - System.nanoTime()));
            String entity = Payloads.entity(random.nextInt(Payloads.ENTITIES));
            commits.add(new Commit(entity, appender.append(entity, Payloads.document()), System.nanoTime()));
        }
        return commits;
    }

    /** Counts every statement that clients send, including the application's own, BEGIN and COMMIT. */
    private static void countStatements(Bench bench) throws SQLException {
        try (TestDatabase database = bench.server().createDatabase()) {
            database.execute(Sql.named("track-statements"));
            try (Way way = FANOUT.on(Address.of(database));
                    Delivery delivery = way.deliver((entity, version) -> {});
                    Appender appender = way.appender()) {
                Bench.await("the warm-up", delivery::acknowledged, warmUp(bench, database, appender));
                database.execute(Sql.named("reset-statement-counts"));
                int events = append(
                                appender, LOW_RATE, bench.form().comparison().paced())
                        .size();
                double statements = Double.parseDouble(database.text(Sql.named("count-statements")));
                bench.figures().add("paced." + LOW_RATE + ".statements", statements / events, "statements");
            }
        }
    }
}
