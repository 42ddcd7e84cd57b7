// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Settings;
import dev.fanout.benchmarks.FanoutWay.FanoutAppender;
import dev.fanout.benchmarks.Way.Appender;
import dev.fanout.benchmarks.Way.Delivery;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Measures the median time from a commit to the return of {@code awaitApplied}, with and without a linger. The caller is
 * on the relay's node ({@code local}) or on an instance that runs nothing ({@code remote}). It is the only writer
 * ({@code alone}), or the relay's node commits 400 other events a second ({@code busy}).
 */
final class AwaitFigure implements Figure {

    private record Case(String scenario, boolean lingering) {}

    @Override
    public String name() {
        return "await";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        AppendFigure.warmUp(bench, List.of(Ways.FANOUT));
        Rounds<Case> medians = new Rounds<>();
        for (int round = 0; round < bench.form().comparison().rounds(); round++) {
            for (boolean lingering : Bench.inTurn(round, List.of(false, true))) {
                run(bench, lingering, medians);
            }
        }
        for (String scenario : List.of("local.alone", "local.busy", "remote.alone", "remote.busy")) {
            Case without = new Case(scenario, false);
            Case with = new Case(scenario, true);
            bench.figures().add("await." + scenario + ".fanout", medians.median(without), "ms");
            bench.figures().add("await." + scenario + ".linger", medians.median(with), "ms");
            bench.figures().add("await." + scenario + ".ratio", medians.medianRatio(with, without), "x");
        }
    }

    private static void run(Bench bench, boolean lingering, Rounds<Case> medians) throws SQLException {
        Settings settings = lingering ? FanoutWay.LINGERING : Settings.defaults();
        Duration time = bench.form().comparison().paced().dividedBy(2);
        try (TestDatabase database = bench.migratedDatabase();
                FanoutWay local = new FanoutWay(Address.of(database), 1, settings, true);
                FanoutWay remote = new FanoutWay(Address.of(database), 1, settings, true);
                Delivery delivery = local.deliver((entity, version) -> {});
                Appender other = local.appender()) {
            int events = PacedFigure.warmUp(bench, database, other, 1);
            Bench.await("the warm-up", delivery::acknowledged, events);
            for (String node : List.of("local", "remote")) {
                try (FanoutAppender caller = (node.equals("local") ? local : remote).appender()) {
                    for (int entity = 0; entity < bench.form().warmUpSamples() / 4; entity++) {
                        caller.appendAndAwait(Payloads.entity(entity));
                    }
                    medians.add(new Case(node + ".alone", lingering), median(caller, time));
                    CompletableFuture<Void> traffic = startTraffic(other, time);
                    medians.add(new Case(node + ".busy", lingering), median(caller, time));
                    traffic.join();
                }
            }
        }
    }

    private static double median(FanoutAppender caller, Duration time) throws SQLException {
        SplittableRandom random = new SplittableRandom(1);
        List<Double> millis = new ArrayList<>();
        long begun = System.nanoTime();
        do {
            // Random pauses spread the commits over the whole linger.
            Bench.pause(Duration.ofMillis(random.nextInt(5, 55)));
            millis.add(caller.appendAndAwait(Payloads.entity(random.nextInt(Payloads.ENTITIES))));
        } while (System.nanoTime() - begun < time.toNanos());
        return Statistics.median(millis);
    }

    private static CompletableFuture<Void> startTraffic(Appender appender, Duration time) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        PacedFigure.append(appender, PacedFigure.HIGH_RATE, time);
                    } catch (SQLException e) {
                        throw new CompletionException(e);
                    }
                },
                task -> new Thread(task, "traffic").start());
    }
}
