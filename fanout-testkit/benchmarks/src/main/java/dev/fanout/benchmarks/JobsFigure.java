// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compares job queues with eight threads and a handler that does nothing. A transaction inserts a row and enqueues one
 * job. Figures are named {@code jobs.METRIC.CONTENDER}.
 */
final class JobsFigure implements Figure {
    private static final int WRITERS = 4;
    private static final int RATE = 100;
    private static final String INSERT = Sql.named("jobs-insert-order");

    @Override
    public String name() {
        return "jobs";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        Map<String, JobQueue.Factory> contenders = new LinkedHashMap<>();
        contenders.put("hand", HandJobQueue::new);
        Peers.schedulerJobs().ifPresent(scheduler -> contenders.put("dbscheduler", scheduler));
        contenders.put("fanout", (database, pool) -> new FanoutJobQueue(pool));
        contenders.put("projection", (database, pool) -> new ProjectionJobQueue(pool));
        Map<Metric, Rounds<String>> results = new EnumMap<>(Metric.class);
        // The first round warms the JVM up.
        for (int round = -1; round < bench.form().comparison().rounds(); round++) {
            for (String key : Bench.inTurn(round, List.copyOf(contenders.keySet()))) {
                Map<Metric, Double> values = run(bench, Objects.requireNonNull(contenders.get(key)));
                if (round >= 0) {
                    values.forEach((metric, value) -> results.computeIfAbsent(metric, any -> new Rounds<>())
                            .add(key, value));
                }
            }
        }
        results.forEach((metric, rounds) -> {
            String name = "jobs." + metric.key + ".";
            contenders.keySet().forEach(key -> bench.figures().add(name + key, rounds.median(key), metric.unit));
            if (contenders.containsKey("dbscheduler") && metric != Metric.BACKLOG) {
                bench.figures().add(name + "ratio", rounds.medianRatio("fanout", "dbscheduler"), "x");
            }
        });
    }

    private static Map<Metric, Double> run(Bench bench, JobQueue.Factory factory) throws SQLException {
        try (TestDatabase database = bench.migratedDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                JobQueue queue = factory.open(database, pool)) {
            database.execute(Sql.named("jobs-create-orders"));
            Trial trial = new Trial(bench, pool, queue);
            trial.drain();
            // Autovacuum would do this in a running service.
            database.execute(Sql.named("jobs-vacuum"));
            trial.paced();
            trial.besideWriters();
            return trial.values;
        }
    }

    /** One round of one contender. */
    private static final class Trial {
        private final Bench bench;
        private final HikariDataSource pool;
        private final JobQueue queue;
        private final AtomicLong enqueued = new AtomicLong();
        private final Map<Long, Long> handledAt = new ConcurrentHashMap<>();
        private final Map<Metric, Double> values = new EnumMap<>(Metric.class);

        Trial(Bench bench, HikariDataSource pool, JobQueue queue) {
            this.bench = bench;
            this.pool = pool;
            this.queue = queue;
        }

        void drain() throws SQLException {
            int jobs = bench.form().queues().items();
            try (Connection connection = connect()) {
                for (int i = 1; i <= jobs; i++) {
                    enqueue(connection);
                    if (i % 100 == 0 || i == jobs) {
                        connection.commit();
                    }
                }
            }
            queue.consume(id -> handledAt.put(id, System.nanoTime()));
            awaitHandled();
            long firstCall = Collections.min(handledAt.values());
            values.put(Metric.DRAIN, jobs * 1e9 / (System.nanoTime() - firstCall));
        }

        void paced() throws SQLException {
            try (Connection connection = connect()) {
                enqueuePaced(connection, bench.form().comparison().warmUp());
                double before = bench.serverCpuMillis();
                Map<Long, Long> committedAt =
                        enqueuePaced(connection, bench.form().comparison().paced());
                values.put(Metric.SERVER_CPU, (bench.serverCpuMillis() - before) / committedAt.size());
                double[] latencies = committedAt.entrySet().stream()
                        .mapToDouble(
                                job -> (handledAt.getOrDefault(job.getKey(), Long.MAX_VALUE) - job.getValue()) / 1e6)
                        .toArray();
                values.put(Metric.P50, Statistics.percentile(latencies, 0.50));
            }
        }

        /** Enqueues at the times of a Poisson process, and returns when each job's commit returned. */
        private Map<Long, Long> enqueuePaced(Connection connection, Duration time) throws SQLException {
            SplittableRandom random = new SplittableRandom(RATE);
            Map<Long, Long> committedAt = new HashMap<>();
            long begun = System.nanoTime();
            for (long due = 0; due < time.toNanos(); due += (long) (random.nextExponential() * 1e9 / RATE)) {
                Bench.pause(Duration.ofNanos(begun + due - System.nanoTime()));
                long id = enqueue(connection);
                connection.commit();
                committedAt.put(id, System.nanoTime());
                queue.committed();
            }
            awaitHandled();
            return committedAt;
        }

        void besideWriters() {
            AtomicBoolean writing = new AtomicBoolean(true);
            List<CompletableFuture<Void>> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                writers.add(CompletableFuture.runAsync(() -> write(writing), task -> new Thread(task).start()));
            }
            Bench.pause(bench.form().comparison().warmUp());
            long before = handledAt.size();
            long begun = System.nanoTime();
            Bench.pause(bench.form().comparison().window());
            values.put(Metric.DELIVERED, (handledAt.size() - before) * 1e9 / (System.nanoTime() - begun));
            values.put(Metric.BACKLOG, (double) (enqueued.get() - handledAt.size()));
            writing.set(false);
            writers.forEach(CompletableFuture::join);
            awaitHandled();
        }

        private void write(AtomicBoolean writing) {
            try (Connection connection = connect()) {
                while (writing.get()) {
                    enqueue(connection);
                    connection.commit();
                    queue.committed();
                }
            } catch (SQLException e) {
                throw new IllegalStateException("a writer has failed", e);
            }
        }

        private Connection connect() throws SQLException {
            Connection connection = pool.getConnection();
            connection.setAutoCommit(false);
            return connection;
        }

        private long enqueue(Connection connection) throws SQLException {
            long id = enqueued.incrementAndGet();
            try (PreparedStatement insert = connection.prepareStatement(INSERT)) {
                insert.setLong(1, id);
                insert.executeUpdate();
            }
            queue.enqueue(connection, id);
            return id;
        }

        private void awaitHandled() {
            Bench.await("the last job", handledAt::size, enqueued.get());
        }
    }
}
