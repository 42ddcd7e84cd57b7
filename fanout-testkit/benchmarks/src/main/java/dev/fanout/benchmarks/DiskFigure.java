// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;

/**
 * Measures disk use under the history policies, and what pruning costs an appender. The retention is a few seconds, so that
 * it turns over ten times. Retention, pruning and vacuum run correspondingly more often than by default.
 */
final class DiskFigure implements Figure {

    private static final int EVENTS_PER_SECOND = 2_000;
    private static final int EVENTS_PER_TRANSACTION = 20;
    private static final int WARM_UP_TURNOVERS = 4;
    private static final int TURNOVERS = 10;

    /** The state after a turnover. {@code spanMillis} is the age of the oldest stored event. */
    private record Sample(long at, long appended, long bytes, long expiredEntities, long spanMillis) {}

    @Override
    public String name() {
        return "disk";
    }

    @Override
    public void measure(Bench bench) {
        Figures figures = bench.figures();
        Duration retention = bench.form().measured();

        List<Sample> latest = turnOver(bench, HistoryPolicy.latest());
        figures.add(
                "disk.latest.growth",
                (double) latest.get(TURNOVERS).bytes() / latest.get(0).bytes(),
                "x");
        figures.add("disk.latest.size", latest.get(TURNOVERS).bytes() / 1e6, "MB");
        addPace(figures, "disk.latest", latest);

        List<Sample> window = turnOver(bench, HistoryPolicy.window(retention));
        Sample first = window.get(0);
        Sample last = window.get(TURNOVERS);
        figures.add(
                "disk.window.entity",
                (double) (last.bytes() - first.bytes()) / (last.expiredEntities() - first.expiredEntities()),
                "bytes");
        addPace(figures, "disk.window", window);

        // This order cancels a steady drift of the machine.
        double keeping = appendRate(bench, HistoryPolicy.all());
        double pruning = appendRate(bench, HistoryPolicy.latest()) + appendRate(bench, HistoryPolicy.latest());
        keeping += appendRate(bench, HistoryPolicy.all());
        figures.add("disk.append.ratio", pruning / keeping, "x");
        figures.add("disk.append.events", keeping / 2, "events/s");
    }

    private static void addPace(Figures figures, String prefix, List<Sample> samples) {
        Sample first = samples.get(0);
        Sample last = samples.get(TURNOVERS);
        figures.add(
                prefix + ".events", (last.appended() - first.appended()) * 1e9 / (last.at() - first.at()), "events/s");
        figures.add(
                prefix + ".oldest",
                samples.stream().mapToLong(Sample::spanMillis).max().orElseThrow() / 1e3,
                "s");
        figures.remark(prefix + " kB: "
                + samples.stream().map(sample -> sample.bytes() / 1_000).toList());
    }

    /** Appends at a fixed rate: to a new entity each time under a window, and otherwise to a fixed set. */
    private static List<Sample> turnOver(Bench bench, HistoryPolicy policy) {
        Duration retention = bench.form().measured();
        try (TestDatabase database = bench.server().createDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                Fanout<Connection> fanout = start(pool, policy, retention);
                Writer writer = new Writer(fanout, pool, policy.window().isPresent(), true)) {
            List<Sample> samples = new ArrayList<>();
            long start = System.nanoTime();
            for (int turnover = 1; turnover <= WARM_UP_TURNOVERS + TURNOVERS; turnover++) {
                Bench.pause(retention.multipliedBy(turnover).minusNanos(System.nanoTime() - start));
                database.execute(Sql.named("vacuum"));
                if (turnover >= WARM_UP_TURNOVERS) {
                    samples.add(new Sample(
                            System.nanoTime(),
                            writer.appended.get(),
                            database.number(Sql.named("read-schema-size")),
                            database.number(Sql.named("count-expired-entities")),
                            database.number(Sql.named("read-history-span"))));
                }
            }
            return samples;
        }
    }

    /** Appends single events at full speed, and measures once the first records have expired. */
    private static double appendRate(Bench bench, HistoryPolicy policy) {
        Duration retention = bench.form().measured().dividedBy(2);
        try (TestDatabase database = bench.server().createDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                Fanout<Connection> fanout = start(pool, policy, retention);
                Writer writer = new Writer(fanout, pool, false, false)) {
            Bench.pause(retention.multipliedBy(2));
            return Load.rate(writer.appended::get, retention.multipliedBy(4));
        }
    }

    private static Fanout<Connection> start(DataSource pool, HistoryPolicy policy, Duration retention) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults().retentionFloor(retention).reconcileInterval(Duration.ofMillis(10)))
                .stream(
                        "assets",
                        stream -> stream.entities("asset").retention(retention).history(policy))
                .child("count", child -> child.of("assets").projection(event -> Outcome.applied()))
                .build();
        fanout.start();
        return fanout;
    }

    /** A thread that appends until it is closed. */
    private static final class Writer implements AutoCloseable {

        final AtomicLong appended = new AtomicLong();
        private final CompletableFuture<Void> running;
        private volatile boolean stopping;

        Writer(Fanout<Connection> fanout, DataSource pool, boolean newEntities, boolean paced) {
            running = CompletableFuture.runAsync(
                    () -> append(fanout, pool, newEntities, paced), task -> new Thread(task, "appender").start());
        }

        private void append(Fanout<Connection> fanout, DataSource pool, boolean newEntities, boolean paced) {
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                long start = System.nanoTime();
                int events = 0;
                while (!stopping) {
                    List<Append> batch = new ArrayList<>();
                    for (int i = paced ? EVENTS_PER_TRANSACTION : 1; i > 0; i--, events++) {
                        batch.add(Append.to("asset", Payloads.entity(newEntities ? events : events % Payloads.ENTITIES))
                                .eventJson(Way.EVENT_TYPE, Payloads.document()));
                    }
                    fanout.append(connection, batch);
                    connection.commit();
                    fanout.committed();
                    appended.set(events);
                    if (paced) {
                        Bench.pause(Duration.ofSeconds(events)
                                .dividedBy(EVENTS_PER_SECOND)
                                .minusNanos(System.nanoTime() - start));
                    }
                }
            } catch (SQLException e) {
                throw new IllegalStateException("The appender failed", e);
            }
        }

        @Override
        public void close() {
            stopping = true;
            running.join();
        }
    }
}
