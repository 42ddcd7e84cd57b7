// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * How quickly eight consumers work off the lines of many instances, a hundred items at a time, beside eight that do it by hand; and what
 * an old snapshot does to that.
 */
final class QueueFigure implements Figure {

    static final int CONSUMERS = 8;
    static final int BATCH = 100;

    /** How many of an instance's items may be in flight: more than a claim takes, or one. */
    static final int MANY = 1_000;

    @Override
    public String name() {
        return "queue";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        besideTheLoop(bench);
        try (Lines few = Lines.warm(bench, MANY)) {

            snapshot(bench, few);
        }
    }

    private static void besideTheLoop(Bench bench) throws SQLException {
        int items = bench.form().queues().items();
        List<Double> loops = new ArrayList<>();
        List<Double> rates = new ArrayList<>();
        List<Double> actors = new ArrayList<>();
        try (Lines many = Lines.warm(bench, MANY);
                Lines one = Lines.warm(bench, 1);
                HandLines hand = HandLines.warm(bench)) {
            for (int round = 0; round < bench.form().queues().rounds(); round++) {
                loops.add(hand.rate(items));
                rates.add(many.rate(items));
                actors.add(one.rate(items));
            }
        }
        bench.figures().add("queue.ratio", medianRatio(rates, loops), "x");
        bench.figures().add("queue.rate", Statistics.median(rates), "items/s");
        bench.figures().add("queue.loop", Statistics.median(loops), "items/s");
        bench.figures().add("queue.actor", Statistics.median(actors), "items/s");
        bench.figures().add("queue.actor.ratio", medianRatio(actors, loops), "x");
    }

    private static double medianRatio(List<Double> ours, List<Double> beside) {
        return Statistics.median(IntStream.range(0, ours.size())
                .mapToObj(round -> ours.get(round) / beside.get(round))
                .toList());
    }

    private static void snapshot(Bench bench, Lines lines) throws SQLException {
        int items = bench.form().queues().snapshot();
        List<Double> with = new ArrayList<>();
        List<Double> without = new ArrayList<>();
        for (int round = 0; round < bench.form().queues().snapshotRounds(); round++) {
            without.add(lines.rate(items));
            lines.fill(items);
            try (Connection holder = lines.database().connect()) {
                DrainFigure.hold(holder);
                with.add(lines.work(items));
            }
        }
        bench.figures().add("queue.snapshot", medianRatio(with, without), "x");
    }

    /** Every round begins with nothing left to be cleaned up, counted or written of the one before. */
    static void settle(TestDatabase database) {
        database.execute(Sql.named("vacuum"));
        DrainFigure.settle(database);
    }
}
