// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Progress;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.regex.MatchResult;

/**
 * How quickly a projection that does nothing is rebuilt, beside a plain SELECT of the same history by one connection: both read each
 * event with its payload as text; the rebuild also gates it, and stores how far it is. Then how much memory that takes.
 */
final class RebuildFigure implements Figure {

    private static final int PARTITIONS = 4;
    private static final int FETCH = 4_096;
    private static final Duration PATIENCE = Duration.ofMinutes(30);

    private static final String HISTORY = Sql.named("read-history");

    /** Does nothing but look at the clock. */
    static final class Nothing implements Projection {
        private final LongAdder events = new LongAdder();
        private final AtomicLong first = new AtomicLong();
        private final AtomicLong last = new AtomicLong();

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> slab) throws Exception {
            first.compareAndSet(0, System.nanoTime());
            List<Outcome> outcomes = Projection.super.apply(slab);
            events.add(slab.size());
            last.set(System.nanoTime());
            return outcomes;
        }

        @Override
        public void reset() {
            events.reset();
            first.set(0);
        }

        double rate() {
            return events.sum() * 1e9 / Math.max(1, last.get() - first.get());
        }
    }

    @Override
    public String name() {
        return "rebuild";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        int events = bench.form().snapshot();
        Nothing nothing = new Nothing();
        try (TestDatabase database = bench.migratedDatabase()) {
            try (HikariDataSource pool = Connections.pool(Address.of(database));
                    Fanout<Connection> fanout = engine(pool, nothing)) {
                fanout.start();
                fill(fanout, pool, events);
                database.execute(Sql.named("vacuum-analyze"));
                compare(bench, fanout, database, nothing);
                fill(fanout, pool, Math.max(0, bench.form().heap() - events));
            }
            weigh(bench, Address.of(database));
        }
    }

    static Fanout<Connection> engine(HikariDataSource pool, Projection projection) {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                        "things", stream -> stream.entities(Way.ENTITY_TYPE).partitions(PARTITIONS))
                .child("nothing", child -> child.of("things").projection(projection))
                .build();
    }

    private static void fill(Fanout<Connection> fanout, HikariDataSource pool, int events) throws SQLException {
        FanoutFill.of(fanout, pool, events).run();
        fanout.committed();
        Bench.await("what was appended", () -> fanout.status().isDrained());
    }

    /** In a process of its own, which ends if its heap does not do. */
    private static void weigh(Bench bench, Address address) {
        try (ChildJvm process = ChildJvm.running(SmallRebuilder.class)
                .options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError")
                .arguments(address.url(), address.user(), address.password())
                .start()) {
            MatchResult end = process.awaitLine("^rebuilt (\\d+) (\\d+)$", PATIENCE);
            bench.figures().add("rebuild.memory", Long.parseLong(end.group(2)) / 1e6, "MB");
            bench.figures().add("rebuild.memory.events", Integer.parseInt(end.group(1)), "events");
        }
    }

    private static void compare(Bench bench, Fanout<Connection> fanout, TestDatabase database, Nothing nothing)
            throws SQLException {
        List<Double> rebuilt = new ArrayList<>();
        List<Double> selected = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < bench.form().drainRounds(); round++) {
            double select = select(database);
            rebuild(fanout, progress -> {});
            double rebuild = nothing.rate();
            selected.add(select);
            rebuilt.add(rebuild);
            ratios.add(rebuild / select);
        }
        bench.figures().add("rebuild.rate", Statistics.median(ratios), "x");
        bench.figures().add("rebuild.events", Statistics.median(rebuilt), "events/s");
        bench.figures().add("rebuild.select", Statistics.median(selected), "events/s");
    }

    /** Returns how many events that were. */
    static long rebuild(Fanout<Connection> fanout, Consumer<Progress> watcher) {
        fanout.rebuilds().start("nothing");
        Rebuild end = fanout.rebuilds().await("nothing", PATIENCE, watcher).orElseThrow();
        if (end.state() != Rebuild.State.DONE || end.applied() != end.total()) {
            throw new IllegalStateException("not rebuilt: " + end);
        }
        return end.applied();
    }

    private static double select(TestDatabase database) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.setFetchSize(FETCH);
            long begun = System.nanoTime();
            long events = 0;
            long characters = 0;
            try (ResultSet rows = statement.executeQuery(HISTORY)) {
                while (rows.next()) {
                    events++;
                    characters += rows.getString(12).length();
                }
            }
            return characters == 0 ? 0 : events * 1e9 / (System.nanoTime() - begun);
        }
    }
}
