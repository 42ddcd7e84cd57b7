// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.PacedAppends.Commit;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Measures statements, server CPU time and latency per event in a service with several streams and replicas. Events
 * go to one stream, or to all streams in turn.
 */
final class ServiceFigure implements Figure {

    private static final int STREAMS = 10;
    private static final int HANDLERS_PER_STREAM = 3;
    private static final int REPLICAS = 3;
    private static final int RATE = 50;

    /** The most time for all rounds together, in any form. */
    private static final Duration LONGEST = Duration.ofSeconds(60);

    private enum Traffic {
        ONE("one", 1),
        SPREAD("spread", STREAMS);

        final String key;
        final int streams;

        Traffic(String key, int streams) {
            this.key = key;
            this.streams = streams;
        }
    }

    private record Sample(double statements, double cpu, double p50, double p99) {}

    @Override
    public String name() {
        return "service";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        int rounds = bench.form().comparison().rounds();
        Duration time =
                Collections.min(List.of(bench.form().comparison().paced(), LONGEST.dividedBy(2L * (rounds + 1))));
        Rounds<Traffic> statements = new Rounds<>();
        Rounds<Traffic> cpu = new Rounds<>();
        Rounds<Traffic> p50 = new Rounds<>();
        Rounds<Traffic> p99 = new Rounds<>();
        try (Service service = new Service(bench)) {
            service.start();
            // The first round only warms up.
            for (int round = -1; round < rounds; round++) {
                for (Traffic traffic : Bench.inTurn(round, List.of(Traffic.values()))) {
                    Sample sample = service.run(traffic, time);
                    if (round >= 0) {
                        statements.add(traffic, sample.statements());
                        cpu.add(traffic, sample.cpu());
                        p50.add(traffic, sample.p50());
                        p99.add(traffic, sample.p99());
                    }
                }
            }
        }
        for (Traffic traffic : Traffic.values()) {
            String prefix = "service." + traffic.key + ".";
            bench.figures().add(prefix + "statements", statements.median(traffic), "statements");
            bench.figures().add(prefix + "cpu", cpu.median(traffic), "ms");
            bench.figures().add(prefix + "p50", p50.median(traffic), "ms");
            bench.figures().add(prefix + "p99", p99.median(traffic), "ms");
        }
    }

    /** Engines with the same declarations and default settings on one database, each with its own pool. */
    private static final class Service implements AutoCloseable {
        private final Bench bench;
        private final TestDatabase database;
        private final List<HikariDataSource> pools = new ArrayList<>();
        private final List<Fanout<Connection>> replicas = new ArrayList<>();
        private final Arrivals arrivals = new Arrivals(HANDLERS_PER_STREAM);
        private final SplittableRandom random = new SplittableRandom(RATE);
        private int appended;

        Service(Bench bench) {
            this.bench = bench;
            this.database = bench.migratedDatabase();
        }

        void start() throws SQLException {
            database.execute(Sql.named("track-statements"));
            while (replicas.size() < REPLICAS) {
                HikariDataSource pool = Connections.ofSize(Address.of(database), 10);
                pools.add(pool);
                replicas.add(engine(pool));
            }
            replicas.forEach(Fanout::start);
            Bench.await(
                    "a partition on every replica",
                    () -> database.number(Sql.named("count-partition-owners")) == REPLICAS);
            for (int stream = 0; stream < STREAMS; stream++) {
                append(stream);
            }
            Bench.await("an event of every stream", arrivals::completed, appended);
        }

        private Fanout<Connection> engine(HikariDataSource pool) {
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            for (int no = 0; no < STREAMS; no++) {
                String stream = "stream" + no;
                builder.stream(stream, spec -> spec.entities(stream));
                for (int handler = 0; handler < HANDLERS_PER_STREAM; handler++) {
                    builder.child(
                            stream + "-" + handler,
                            child -> child.of(stream).projection(event -> {
                                arrivals.handle(event.entity().id(), event.version());
                                return Outcome.applied();
                            }));
                }
            }
            return builder.build();
        }

        /** Appends at the times of a Poisson process. */
        Sample run(Traffic traffic, Duration time) throws SQLException {
            database.execute(Sql.named("reset-statement-counts"));
            double cpuBefore = bench.serverCpuMillis();
            List<Commit> commits = new ArrayList<>();
            long begun = System.nanoTime();
            long due = 0;
            do {
                Bench.pause(Duration.ofNanos(begun + due - System.nanoTime()));
                commits.add(append(commits.size() % traffic.streams));
                due += (long) (random.nextExponential() * 1e9 / RATE);
            } while (Math.max(due, System.nanoTime() - begun) < time.toNanos());
            Bench.await("the last event", arrivals::completed, appended);
            double cpu = bench.serverCpuMillis() - cpuBefore;
            double statements = (double) database.number(Sql.named("count-statements"));
            double[] latencies =
                    commits.stream().mapToDouble(arrivals::latencyMillis).toArray();
            return new Sample(
                    statements / commits.size(),
                    cpu / commits.size(),
                    Statistics.percentile(latencies, 0.50),
                    Statistics.percentile(latencies, 0.99));
        }

        /** The replicas take turns, as behind a load balancer. */
        private Commit append(int stream) throws SQLException {
            int replica = appended++ % REPLICAS;
            Fanout<Connection> fanout = replicas.get(replica);
            String entity = stream + "-" + Payloads.entity(random.nextInt(Payloads.ENTITIES));
            try (Connection tx = pools.get(replica).getConnection()) {
                tx.setAutoCommit(false);
                Append event = Append.to("stream" + stream, entity).eventJson(Way.EVENT_TYPE, Payloads.document());
                long version = fanout.append(tx, event).version();
                tx.commit();
                Commit commit = new Commit(entity, version, System.nanoTime());
                fanout.committed();
                return commit;
            }
        }

        @Override
        public void close() {
            replicas.forEach(Fanout::close);
            pools.forEach(HikariDataSource::close);
            database.close();
        }
    }
}
