// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Scales a {@link PoolLimitedNode} from one process to three, while each of its three partitions has a backlog. */
final class PoolLimitedReplicas implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final TestDatabase database;
    private final Family writer;
    private final List<ChildJvm> replicas = new ArrayList<>();

    private PoolLimitedReplicas(TestDatabase database, Family writer) {
        this.database = database;
        this.writer = writer;
    }

    static void measure(Bench bench) throws SQLException {
        try (TestDatabase database = bench.migratedDatabase();
                Family writer = Family.start(database, PoolLimitedNode.PARTITIONS, Map.of());
                PoolLimitedReplicas cluster = new PoolLimitedReplicas(database, writer)) {
            double one = cluster.medianRate(1, bench.form());
            double three = cluster.medianRate(3, bench.form());
            bench.figures().add("replicas.pool.one", one, "events/s");
            bench.figures().add("replicas.pool.three", three, "events/s");
            bench.figures().add("replicas.pool.ratio", three / one, "x");
        }
    }

    private double medianRate(int count, Form form) throws SQLException {
        while (replicas.size() < count) {
            ChildJvm replica = ChildJvm.running(PoolLimitedNode.class)
                    .arguments(database.jdbcUrl(), database.user(), database.password())
                    .start();
            replicas.add(replica);
            replica.awaitLine("^started$", TIMEOUT);
        }
        Bench.await(
                "a partition on every replica", () -> database.number(Sql.named("count-partition-owners")) == count);
        int rounds = form.comparison().rounds();
        // The backlog would last through the warm-up and all rounds even if every thread had a connection.
        int perThread = (rounds + 1) * (int) form.measured().dividedBy(PoolLimitedNode.WAIT);
        writer.burst(perThread * PoolLimitedNode.CONCURRENCY * PoolLimitedNode.PARTITIONS);
        replicas.forEach(replica -> Bench.await("the first call of a replica", () -> callsOf(replica) > 0));
        return Rounds.afterWarmUp(rounds, List.of(count), any -> rate(form.measured()))
                .median(count);
    }

    private double rate(Duration period) {
        long begun = System.nanoTime();
        long before = calls();
        Bench.pause(period);
        return (calls() - before) * 1e9 / (System.nanoTime() - begun);
    }

    private long calls() {
        return replicas.stream().mapToLong(PoolLimitedReplicas::callsOf).sum();
    }

    private static long callsOf(ChildJvm replica) {
        replica.send("calls");
        return Long.parseLong(replica.awaitLine("^calls (\\d+)$", TIMEOUT).group(1));
    }

    @Override
    public void close() {
        replicas.forEach(ChildJvm::close);
    }
}
