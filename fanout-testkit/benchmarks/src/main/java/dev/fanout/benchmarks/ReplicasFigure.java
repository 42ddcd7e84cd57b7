// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Outcome;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares a waiting handler on three replicas and six partitions with one replica and one partition, and then measures {@link
 * PoolLimitedReplicas}. The system property {@code bench.replicas.poolOnly} skips the first part.
 */
final class ReplicasFigure implements Figure {

    /** The default of a plain {@code @FanoutHandler}. */
    private static final int CONCURRENCY = 8;

    private static final Duration WAIT = Duration.ofMillis(20);

    @Override
    public String name() {
        return "replicas";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        if (!Boolean.getBoolean("bench.replicas.poolOnly")) {
            measureMorePartitions(bench);
        }
        PoolLimitedReplicas.measure(bench);
    }

    private static void measureMorePartitions(Bench bench) throws SQLException {
        int perPartition = CONCURRENCY * (int) bench.form().measured().dividedBy(WAIT);
        try (Cluster one = new Cluster(bench.migratedDatabase(), 1);
                Cluster three = new Cluster(bench.migratedDatabase(), 6)) {
            one.start(1);
            three.start(3);
            Rounds<Cluster> rates = Rounds.afterWarmUp(
                    bench.form().comparison().rounds(), List.of(one, three), cluster -> cluster.rate(perPartition));
            bench.figures().add("replicas.one", rates.median(one), "events/s");
            bench.figures().add("replicas.three", rates.median(three), "events/s");
            bench.figures().add("replicas.ratio", rates.medianRatio(three, one), "x");
        }
    }

    /** Engines on one database, each with its own pool. */
    private static final class Cluster implements AutoCloseable {
        private final TestDatabase database;
        private final int partitions;
        private final List<Family> replicas = new ArrayList<>();

        Cluster(TestDatabase database, int partitions) {
            this.database = database;
            this.partitions = partitions;
        }

        void start(int count) {
            while (replicas.size() < count) {
                replicas.add(Family.start(
                        database,
                        partitions,
                        Map.of(
                                "waiting",
                                child -> child.concurrency(CONCURRENCY).projection(event -> {
                                    Bench.pause(WAIT);
                                    return Outcome.applied();
                                }))));
            }
            Bench.await(
                    "a partition on every replica",
                    () -> database.number(Sql.named("count-partition-owners")) == count);
        }

        /** Measures from the commit of a backlog to its last checkpoint. */
        double rate(int perPartition) throws SQLException {
            int events = perPartition * partitions;
            long wanted = delivered() + events;
            long committed = replicas.get(0).burst(events);
            Bench.await("all events", () -> delivered() >= wanted);
            return events * 1e9 / (System.nanoTime() - committed);
        }

        private long delivered() {
            return replicas.stream().mapToLong(Family::delivered).sum();
        }

        @Override
        public void close() {
            replicas.forEach(Family::close);
            database.close();
        }
    }
}
