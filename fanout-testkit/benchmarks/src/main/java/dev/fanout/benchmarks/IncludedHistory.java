// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.MatchResult;

/** A database with stored events, on which releases with an including stream and a {@code fromHistory()} child start. */
final class IncludedHistory implements AutoCloseable {

    static final String MODEL = "model";

    private static final Duration PATIENCE = Duration.ofMinutes(30);

    private final int events;
    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<String> gainedTypes = new ArrayList<>();
    private int declarations;

    IncludedHistory(Bench bench, int events) throws SQLException {
        this.events = events;
        this.database = bench.migratedDatabase();
        this.pool = Connections.pool(Address.of(database));
        try (Fanout<Connection> fanout = source(pool).build()) {
            fanout.start();
            FanoutFill.of(fanout, pool, events).run();
            fanout.committed();
            Bench.await("what was appended", () -> fanout.status().isDrained());
        }
        database.execute(Sql.named("vacuum-analyze"));
        database.execute(Sql.named("checkpoint"));
    }

    private static FanoutBuilder<Connection> source(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).stream("things", stream -> stream.entities(Way.ENTITY_TYPE));
    }

    static Fanout<Connection> engine(
            HikariDataSource pool, String name, List<String> moreTypes, Projection projection) {
        Filter filter = Filter.type(Way.EVENT_TYPE, moreTypes.toArray(String[]::new));
        return source(pool).stream("for-" + name, stream -> stream.including("things"))
                .child(
                        name,
                        child -> child.of("for-" + name)
                                .filter(filter)
                                .fromHistory()
                                .projection(projection))
                .build();
    }

    /** Returns the milliseconds to build and start an engine with a new including stream and a new child. */
    double declare() {
        String name = "declared" + declarations++;
        double millis;
        long begun = System.nanoTime();
        try (Fanout<Connection> fanout = engine(pool, name, List.of(), new RebuildFigure.Nothing())) {
            fanout.start();
            millis = (System.nanoTime() - begun) / 1e6;
        }
        try (Fanout<Connection> fanout = source(pool).build()) {
            fanout.children().detach(name);
        }
        return millis;
    }

    /** Backfills the model in a process that ends if its heap is too small. */
    void backfill(Figures figures) {
        Address address = Address.of(database);
        try (ChildJvm process = ChildJvm.running(SmallIncluder.class)
                .options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError")
                .arguments(address.url(), address.user(), address.password(), String.valueOf(events))
                .start()) {
            MatchResult end = process.awaitLine("^backfilled (\\d+) (\\d+)$", PATIENCE);
            String prefix = "inclusion.backfill." + Form.sizeName(events);
            figures.add(prefix + ".rate", Integer.parseInt(end.group(1)), "events/s");
            figures.add(prefix + ".memory", Long.parseLong(end.group(2)) / 1e6, "MB");
        }
    }

    /**
     * Starts the model with a further event type. No stored event has it, so a search for missed events reads the whole history.
     *
     * @return the milliseconds until {@code start()} returns, and until the model receives a new event
     */
    double[] gainType() throws SQLException {
        gainedTypes.add("gained" + gainedTypes.size());
        AtomicLong receivedAt = new AtomicLong();
        Projection projection = event -> {
            receivedAt.compareAndSet(0, System.nanoTime());
            return Outcome.applied();
        };
        long begun = System.nanoTime();
        try (Fanout<Connection> fanout = engine(pool, MODEL, gainedTypes, projection)) {
            fanout.start();
            long started = System.nanoTime();
            FanoutFill.of(fanout, pool, 1).run();
            fanout.committed();
            Bench.await("the new event", () -> receivedAt.get() != 0);
            return new double[] {(started - begun) / 1e6, (receivedAt.get() - begun) / 1e6};
        }
    }

    @Override
    public void close() {
        try (database) {
            pool.close();
        }
    }
}
