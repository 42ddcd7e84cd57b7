// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The rounds of a comparison in which each run yields several metrics. */
final class Results {

    /** Runs one contender once. */
    @FunctionalInterface
    interface Trial {
        Map<Metric, Double> run(Contender contender) throws SQLException;
    }

    private final Map<Metric, Rounds<Contender>> rounds = new EnumMap<>(Metric.class);

    /** Runs each contender once per round, in a rotating order. */
    static Results alternate(int count, List<Contender> contenders, Trial trial) throws SQLException {
        Results results = new Results();
        for (int round = 0; round < count; round++) {
            for (Contender contender : Bench.inTurn(round, contenders)) {
                trial.run(contender)
                        .forEach((metric, value) -> results.of(metric).add(contender, value));
            }
        }
        return results;
    }

    Set<Metric> metrics() {
        return rounds.keySet();
    }

    Rounds<Contender> of(Metric metric) {
        return rounds.computeIfAbsent(metric, any -> new Rounds<>());
    }
}
