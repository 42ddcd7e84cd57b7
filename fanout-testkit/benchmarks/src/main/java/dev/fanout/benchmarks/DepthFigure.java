// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Form.Queues;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** What a deep backlog does to the consumers of {@link QueueFigure}. */
final class DepthFigure implements Figure {

    @Override
    public String name() {
        return "depth";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        try (Lines few = Lines.warm(bench, QueueFigure.MANY)) {
            // not counted: the first rounds have their code compiled
            for (int round = 0; round < bench.form().rounds(); round++) {
                few.rate(bench.form().queues().few());
            }
            flatness(bench, few);
        }
    }

    /**
     * As many items are done on both sides. The deep backlog is worked off in one go, as it would be: filling it up in between ends with a
     * checkpoint, after which each page that is touched goes into the write-ahead log whole, and a short round would measure little else.
     */
    private static void flatness(Bench bench, Lines few) throws SQLException {
        Queues form = bench.form().queues();
        List<Double> shallow = new ArrayList<>();
        List<Double> deep = new ArrayList<>();
        try (Lines many = Lines.warm(bench, QueueFigure.MANY)) {
            many.fill(form.many() + form.rounds() * form.few());
            for (int round = 0; round < form.rounds(); round++) {
                deep.add(many.work(form.few()));
            }
        }
        for (int round = 0; round < form.rounds(); round++) {
            shallow.add(few.rate(form.few()));
        }
        bench.figures().remark("items/s of a deep backlog " + deep + ", of a shallow one " + shallow);
        bench.figures().add("queue.flat", QueueFigure.medianRatio(deep, shallow), "x");
    }
}
