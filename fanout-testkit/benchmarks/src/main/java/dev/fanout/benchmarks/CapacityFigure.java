// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/**
 * Measures how many events one server appends, publishes and delivers per second, and what each event costs it. Four
 * threads append at full speed, each to a stream of its own. The time ends when the last event is applied.
 */
final class CapacityFigure implements Figure {

    private static final int STREAMS = 4;

    private record Workload(String name, int eventsPerTransaction, int lanes) {}

    private record Result(double events, double cpuMicros, double walBytes) {}

    private static final List<Workload> WORKLOADS =
            List.of(new Workload("single", 1, 1), new Workload("batch", 100, 1), new Workload("lanes", 100, STREAMS));

    @Override
    public String name() {
        return "capacity";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        for (Workload workload : WORKLOADS) {
            run(bench, workload, bench.form().warmUp());
        }
        List<List<Result>> rounds = new ArrayList<>();
        for (int round = 0; round < bench.form().rounds(); round++) {
            rounds.add(WORKLOADS.stream()
                    .map(workload ->
                            run(bench, workload, bench.form().measured().multipliedBy(3)))
                    .toList());
        }
        for (int i = 0; i < WORKLOADS.size(); i++) {
            String prefix = "capacity." + WORKLOADS.get(i).name();
            bench.figures().add(prefix + ".events", median(rounds, i, Result::events), "events/s");
            bench.figures().add(prefix + ".cpu", median(rounds, i, Result::cpuMicros), "us/event");
            bench.figures().add(prefix + ".wal", median(rounds, i, Result::walBytes), "bytes/event");
        }
    }

    private static double median(List<List<Result>> rounds, int workload, ToDoubleFunction<Result> value) {
        return Statistics.median(rounds.stream()
                .map(round -> value.applyAsDouble(round.get(workload)))
                .toList());
    }

    private static Result run(Bench bench, Workload workload, Duration appending) {
        LongAdder applied = new LongAdder();
        try (TestDatabase database = bench.migratedDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                Fanout<Connection> fanout = engine(pool, workload, applied)) {
            fanout.start();
            long wal = database.number(Sql.named("read-wal-position"));
            double cpu = bench.serverCpuMillis();
            long start = System.nanoTime();

            List<CompletableFuture<Long>> appenders = IntStream.range(0, STREAMS)
                    .mapToObj(stream -> CompletableFuture.supplyAsync(
                            () -> append(fanout, pool, stream, workload, start + appending.toNanos()),
                            task -> new Thread(task, "appender-" + stream).start()))
                    .toList();
            long events = appenders.stream().mapToLong(CompletableFuture::join).sum();
            Bench.await("the appended events", applied::sum, events);

            return new Result(
                    events * 1e9 / (System.nanoTime() - start),
                    (bench.serverCpuMillis() - cpu) * 1000 / events,
                    (double) (database.number(Sql.named("read-wal-position")) - wal) / events);
        }
    }

    private static Fanout<Connection> engine(DataSource pool, Workload workload, LongAdder applied) {
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
        for (int i = 0; i < STREAMS; i++) {
            String name = "s" + i;
            int lane = i % workload.lanes();
            builder = builder.stream(name, stream -> stream.entities(name).lane(lane))
                    .child(
                            "count-" + name,
                            child -> child.of(name).projection(event -> {
                                applied.increment();
                                return Outcome.applied();
                            }));
        }
        return builder.build();
    }

    /** Appends until the deadline, and returns the number of events. */
    private static long append(Fanout<Connection> fanout, DataSource pool, int stream, Workload workload, long until) {
        long events = 0;
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            do {
                List<Append> batch = new ArrayList<>();
                while (batch.size() < workload.eventsPerTransaction()) {
                    batch.add(Append.to("s" + stream, Payloads.entity((int) (events++ % Payloads.ENTITIES)))
                            .eventJson(Way.EVENT_TYPE, Payloads.document()));
                }
                fanout.append(connection, batch);
                connection.commit();
                fanout.committed();
            } while (System.nanoTime() - until < 0);
        } catch (SQLException e) {
            throw new IllegalStateException("An appender failed", e);
        }
        return events;
    }
}
