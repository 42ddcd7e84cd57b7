// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Form.Queues;
import java.sql.SQLException;

/**
 * What a deep backlog does to the consumers of {@link QueueFigure}. As many items are done on both sides, and all of their time counts: a
 * median of short rounds would hide a stall that comes once a second. The deep backlog is worked off in one go, between the rounds of the
 * shallow one, so that a drift of the machine favours neither.
 */
final class DepthFigure implements Figure {

    @Override
    public String name() {
        return "depth";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        Queues form = bench.form().queues();
        int items = 2 * bench.form().rounds() * form.few();
        try (Lines few = Lines.warm(bench, QueueFigure.MANY);
                Lines many = Lines.warm(bench, QueueFigure.MANY)) {
            many.rate(items); // not counted: the code is being compiled
            many.fill(form.many() + items);
            double before = secondsOfRounds(bench, few);
            double deep = many.work(items);
            double shallow = items / (before + secondsOfRounds(bench, few));
            bench.figures().remark("items/s of a deep backlog " + deep + ", of a shallow one " + shallow);
            bench.figures().add("queue.flat", deep / shallow, "x");
        }
    }

    private static double secondsOfRounds(Bench bench, Lines lines) throws SQLException {
        int items = bench.form().queues().few();
        double seconds = 0;
        for (int round = 0; round < bench.form().rounds(); round++) {
            double rate = lines.rate(items);
            bench.figures().remark("items/s of a shallow round " + rate);
            seconds += items / rate;
        }
        return seconds;
    }
}
