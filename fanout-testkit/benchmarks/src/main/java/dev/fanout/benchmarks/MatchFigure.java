// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * What very many instances of a queue cost an event of which five want it, beside few: the time per event of a burst, from its
 * commit until the queue has put all of it into lines. All instances want the same type, and differ in a value of the payload.
 */
final class MatchFigure implements Figure {

    private static final String QUEUE = "actors";
    private static final int MATCHING = 5;
    private static final int FEW = 100;

    @Override
    public String name() {
        return "match";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        Form.Children form = bench.form().children();
        List<Double> ratios = new ArrayList<>();
        List<Double> micros = new ArrayList<>();
        for (int round = 0; round < form.rounds(); round++) {
            double few = run(bench, FEW);
            double many = run(bench, form.instances());
            ratios.add(many / few);
            micros.add(many);
            bench.figures()
                    .remark("microseconds per event and " + MATCHING + " items: " + FEW + " instances " + few + ", "
                            + form.instances() + " instances " + many);
        }
        bench.figures().add("match.flat", Statistics.median(ratios), "x");
        bench.figures().add("match.each", Statistics.median(micros), "us");
    }

    private static double run(Bench bench, int instances) throws SQLException {
        int events = bench.form().children().events();
        try (TestDatabase database = bench.migratedDatabase();
                Family family = Family.start(database, Map.of(QUEUE, ChildSpec::queue))) {
            family.register(
                    QUEUE,
                    IntStream.range(0, instances)
                            .mapToObj(MatchFigure::instance)
                            .toList());
            // the first burst finds the instances not in memory yet
            family.burst(events);
            Bench.await("the queue", () -> family.delivered() >= events);
            long before = family.burst(events);
            Bench.await("the queue", () -> family.delivered() >= 2L * events);
            return (System.nanoTime() - before) / 1e3 / events;
        }
    }

    private static InstanceSpec instance(int number) {
        String wanted = number < MATCHING ? "pump-7" : "other-" + number;
        return InstanceSpec.of("actor-" + number)
                .filter(Filter.type(Way.EVENT_TYPE).where("payload.name").equalTo(wanted));
    }
}
