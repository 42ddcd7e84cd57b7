// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What one hot group costs: a backlog in four partitions whose every event changes the same total, by a rollup and by an update
 * for each event, as one would write it first.
 */
final class RollupFigure implements Figure {

    private static final String ADD = Sql.named("add-to-hot");

    private static final int PARTITIONS = 4;

    @Override
    public String name() {
        return "rollup";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        TransactionalProjection<Connection> rollup =
                Rollup.named("hot", event -> Contribution.to("all", event.version()));
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < bench.form().children().rounds(); round++) {
            double byHand = rate(bench, RollupFigure::update);
            double folded = rate(bench, rollup);
            ratios.add(folded / byHand);
            bench.figures().remark("events/s into one group: by rollup " + folded + ", by an update each " + byHand);
        }
        bench.figures().add("rollup.hot", Statistics.median(ratios), "x");
    }

    private static double rate(Bench bench, TransactionalProjection<Connection> projection) throws SQLException {
        int events = bench.form().drain();
        Timed timed = new Timed(projection);
        try (TestDatabase database = bench.migratedDatabase()) {
            database.execute(Sql.named("create-hot"));
            Family.publish(database, PARTITIONS, events);
            try (Family family = Family.start(
                    database, PARTITIONS, Map.of("hot", c -> c.fromBeginning().transactional(timed)))) {
                Bench.await("one hot group", () -> family.delivered() >= events);
                return events * 1e9 / (System.nanoTime() - timed.began.get());
            }
        }
    }

    private static Outcome update(Event event, Connection tx) throws SQLException {
        try (PreparedStatement add = tx.prepareStatement(ADD)) {
            add.setLong(1, event.version());
            add.executeUpdate();
        }
        return Outcome.applied();
    }

    /** Knows when the first slab came: how long an engine takes to start says nothing of a group. */
    private record Timed(TransactionalProjection<Connection> projection, AtomicLong began)
            implements TransactionalProjection<Connection> {

        Timed(TransactionalProjection<Connection> projection) {
            this(projection, new AtomicLong());
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            return projection.apply(event, tx);
        }

        @Override
        public List<Outcome> apply(List<Event> slab, Connection tx) throws Exception {
            began.compareAndSet(0, System.nanoTime());
            return projection.apply(slab, tx);
        }
    }
}
