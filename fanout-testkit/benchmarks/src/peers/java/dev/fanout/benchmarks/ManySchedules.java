// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The part {@code schedules} of the group {@code features}. An application starts with many schedules that are not due, and idles.
 * Another has as many, and one more that runs every second. Each size has one round, because most of it is waiting.
 */
final class ManySchedules {

    /** Each bean of this class is a schedule of its own, because the placeholder yields a new name each time. */
    static class Yearly {
        @FanoutScheduled(name = "s${random.value}", cron = "0 0 0 1 1 *")
        void run() {}
    }

    static class EverySecond {
        private final List<Double> lateness = new CopyOnWriteArrayList<>();

        @FanoutScheduled(name = "every-second", cron = "* * * * * *")
        void run(Instant dueAt) {
            lateness.add(millisSince(dueAt));
        }
    }

    /** The first runs can be due before the application has started. */
    private static final int DROPPED_RUNS = 2;

    private ManySchedules() {}

    static void measure(Bench bench) throws SQLException {
        int large = bench.form().queues().instances();
        // This start warms the JVM up.
        try (TestDatabase database = bench.migratedDatabase()) {
            start(database, large / 10, null).close();
        }
        // A run takes a second, so the runs last as long as the idle time.
        int runs = Math.toIntExact(bench.form().idle().toSeconds());
        for (int schedules : List.of(large / 10, large)) {
            String prefix = FeaturesFigure.prefix("schedules", schedules);
            startAndIdle(bench, prefix, schedules);
            bench.figures().add(prefix + "late.fanout", lateness(bench, schedules, runs), "ms");
            byHand(bench, prefix, schedules, runs);
        }
    }

    private static void startAndIdle(Bench bench, String prefix, int schedules) {
        try (TestDatabase database = bench.migratedDatabase()) {
            database.execute(Sql.named("track-statements"));
            long begun = System.nanoTime();
            try (var _ = start(database, schedules, null)) {
                bench.figures().add(prefix + "start.fanout", (System.nanoTime() - begun) / 1e6, "ms");
                Bench.pause(bench.form().measured());
                database.execute(Sql.named("reset-statement-counts"));
                long reset = System.nanoTime();
                Bench.pause(bench.form().idle());
                long statements = database.number(Sql.named("count-statements"));
                bench.figures()
                        .add(prefix + "idle.fanout", statements * 1e9 / (System.nanoTime() - reset), "statements/s");
            }
        }
    }

    /** Returns the median milliseconds from a run's due time to its call. */
    private static double lateness(Bench bench, int schedules, int runs) {
        EverySecond probe = new EverySecond();
        try (TestDatabase database = bench.migratedDatabase();
                var _ = start(database, schedules, probe)) {
            int first = probe.lateness.size() + DROPPED_RUNS;
            Bench.await("the runs", probe.lateness::size, (long) first + runs);
            return Statistics.median(List.copyOf(probe.lateness).subList(first, first + runs));
        }
    }

    private static ConfigurableApplicationContext start(
            TestDatabase database, int schedules, @Nullable EverySecond probe) {
        return FeaturesFigure.start(Connections.pool(Address.of(database)), beans -> {
            for (int i = 0; i < schedules; i++) {
                beans.registerBean("yearly" + i, Yearly.class);
            }
            if (probe != null) {
                beans.registerBean(EverySecond.class, () -> probe);
            }
        });
    }

    /** Stores all schedules in one statement. For each run, it sleeps until the due time, and claims in one statement. */
    private static void byHand(Bench bench, String prefix, int schedules, int runs) throws SQLException {
        try (TestDatabase database = bench.migratedDatabase();
                Connection connection = database.connect();
                PreparedStatement declare = connection.prepareStatement(Sql.named("features-declare-schedules"));
                PreparedStatement set = connection.prepareStatement(Sql.named("features-set-schedule"));
                PreparedStatement claim = connection.prepareStatement(Sql.named("features-claim-schedules"))) {
            database.execute(Sql.named("features-create-schedules"));
            long begun = System.nanoTime();
            declare.setInt(1, schedules);
            declare.executeUpdate();
            bench.figures().add(prefix + "start.hand", (System.nanoTime() - begun) / 1e6, "ms");
            List<Double> lateness = new ArrayList<>();
            while (lateness.size() < runs) {
                Instant dueAt = Instant.now().plusMillis(50);
                set.setObject(1, dueAt.atOffset(ZoneOffset.UTC));
                set.executeUpdate();
                Bench.pause(Duration.between(Instant.now(), dueAt));
                try (ResultSet row = claim.executeQuery()) {
                    if (row.next()) {
                        lateness.add(millisSince(dueAt));
                    }
                }
            }
            bench.figures().add(prefix + "late.hand", Statistics.median(lateness), "ms");
        }
    }

    private static double millisSince(Instant time) {
        return Duration.between(time, Instant.now()).toNanos() / 1e6;
    }
}
