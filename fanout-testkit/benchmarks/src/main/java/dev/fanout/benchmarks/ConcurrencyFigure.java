// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Outcome;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Events per second of a projection that takes 5 ms for each and handles 16 entities at a time, beside what 16 threads could do. */
final class ConcurrencyFigure implements Figure {

    private static final int CALLS = 16;
    private static final Duration EACH = Duration.ofMillis(5);
    private static final double POSSIBLE = CALLS * 1e9 / EACH.toNanos();

    @Override
    public String name() {
        return "children";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        List<Double> ratios = new ArrayList<>();
        DoubleSummaryStatistics calls = new DoubleSummaryStatistics();
        Duration sleep = EACH.minus(overslept());
        Runnable call = () -> {
            double millis = slept(sleep) / 1e6;
            synchronized (calls) {
                calls.accept(millis);
            }
        };
        for (int round = 0; round < bench.form().children().rounds(); round++) {
            ratios.add(rate(bench, bench.form().children().slowEvents(), call) / POSSIBLE);
        }
        // calls that turn out shorter than they should be earn nothing
        double shortened = Math.min(1, calls.getAverage() / EACH.toMillis());
        bench.figures().add("concurrency.ratio", Statistics.median(ratios) * shortened, "x");
        bench.figures().add("concurrency.call", calls.getAverage(), "ms");
    }

    /** How late this machine wakes a thread while no engine runs. What an engine adds to that counts against it. */
    private static Duration overslept() {
        List<Double> nanos = Stream.generate(() -> slept(EACH)).limit(50).toList();
        return Duration.ofNanos((long) Statistics.median(nanos)).minus(EACH);
    }

    private static double slept(Duration time) {
        long before = System.nanoTime();
        Bench.pause(time);
        return (double) (System.nanoTime() - before);
    }

    /** From the first call to the last durable acknowledgement: how soon events come is another figure's business. */
    private static double rate(Bench bench, int events, Runnable call) throws SQLException {
        AtomicLong begun = new AtomicLong();
        try (TestDatabase database = bench.migratedDatabase();
                Family family = Family.start(
                        database,
                        Map.of(
                                "slow",
                                child -> child.concurrency(CALLS).projection(event -> {
                                    begun.compareAndSet(0, System.nanoTime());
                                    call.run();
                                    return Outcome.applied();
                                })))) {
            int first = events / 4;
            family.burst(first);
            Bench.await("the first events", () -> family.delivered() >= first);
            begun.set(0);
            family.burst(events);
            Bench.await("all events", () -> family.delivered() >= first + events);
            return events * 1e9 / (System.nanoTime() - begun.get());
        }
    }
}
