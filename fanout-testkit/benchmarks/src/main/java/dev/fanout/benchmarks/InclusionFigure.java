// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/** What an including stream costs other work, and whether the size of the history delays its start. */
final class InclusionFigure implements Figure {

    /** Measures one round on a subject. */
    @FunctionalInterface
    private interface Trial<S> {
        double[] on(S subject) throws SQLException;
    }

    private record Quantity(String name, String unit) {}

    @Override
    public String name() {
        return "inclusion";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        measureLane(bench);
        measureHistory(bench);
    }

    /** Publications come first, so that the two logs have the same size. */
    private static void measureLane(Bench bench) throws SQLException {
        int rounds = bench.form().comparison().writerRounds();
        try (InclusionLane plain = new InclusionLane(bench, false);
                InclusionLane including = new InclusionLane(bench, true)) {
            var pair = new Pair<>(bench.figures(), rounds, plain, "without", including, "with");
            pair.compare(
                    lane -> lane.publish(25, 1),
                    new Quantity("publish.few.buffers", "buffers"),
                    new Quantity("publish.few.time", "us"));
            pair.compare(
                    lane -> lane.publish(2, 100),
                    new Quantity("publish.batch.buffers", "buffers"),
                    new Quantity("publish.batch.time", "us"));
            plain.stopNode();
            including.stopNode();
            pair.compare(lane -> new double[] {lane.append(250)}, new Quantity("append", "us"));
        }
    }

    private static void measureHistory(Bench bench) throws SQLException {
        int few = bench.form().flat().get(0);
        int many = bench.form().flat().get(1);
        try (IncludedHistory small = new IncludedHistory(bench, few);
                IncludedHistory large = new IncludedHistory(bench, many)) {
            var pair = new Pair<>(
                    bench.figures(), bench.form().rounds(), small, Form.sizeName(few), large, Form.sizeName(many));
            pair.compare(history -> new double[] {history.declare()}, new Quantity("declare", "ms"));
            small.backfill(bench.figures());
            large.backfill(bench.figures());
            pair.compare(
                    IncludedHistory::gainType, new Quantity("gain.start", "ms"), new Quantity("gain.delivery", "ms"));
        }
    }

    private record Pair<S>(Figures figures, int rounds, S baseline, String baselineName, S subject, String name) {

        /** The warm-up rounds let the JVM compile the code, and each connection plan its statements. */
        void compare(Trial<S> trial, Quantity... quantities) throws SQLException {
            List<Rounds<S>> results =
                    Stream.generate(Rounds<S>::new).limit(quantities.length).toList();
            for (int round = -Math.min(rounds, 25); round < rounds; round++) {
                for (S one : Bench.inTurn(round, List.of(baseline, subject))) {
                    double[] values = trial.on(one);
                    for (int i = 0; round >= 0 && i < values.length; i++) {
                        results.get(i).add(one, values[i]);
                    }
                }
            }
            for (int i = 0; i < quantities.length; i++) {
                String prefix = "inclusion." + quantities[i].name() + ".";
                figures.add(prefix + baselineName, results.get(i).median(baseline), quantities[i].unit());
                figures.add(prefix + name, results.get(i).median(subject), quantities[i].unit());
                figures.add(prefix + "ratio", results.get(i).medianRatio(subject, baseline), "x");
            }
        }
    }
}
