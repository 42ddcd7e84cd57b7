// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * The part {@code tenants} of the group {@code features}. A transactional projection with an inferred join inserts a row per event.
 * Each tenant has a customer and then sales. In {@code held}, one tenant's customer fails, which holds that tenant's sales.
 */
final class HeldTenant {

    private static final int EVENTS_PER_TENANT = 30;
    private static final String HELD = "t1";
    private static final String INSERT = Sql.named("features-insert-sale");
    private static final List<String> CONTENDERS = List.of("held", "healthy", "hand");

    private final int tenants;
    private final boolean failing;
    private final AtomicLong firstCall = new AtomicLong();
    private final Set<Long> inserted = ConcurrentHashMap.newKeySet();

    private HeldTenant(int tenants, boolean failing) {
        this.tenants = tenants;
        this.failing = failing;
    }

    static void measure(Bench bench) throws SQLException {
        int large = bench.form().queues().instances();
        // This round warms the JVM up.
        Rounds.alternate(1, CONTENDERS, name -> drain(bench, name, large));
        for (int tenants : List.of(large / 10, large)) {
            FeaturesFigure.compare(
                    bench,
                    FeaturesFigure.prefix("tenants", tenants),
                    "events/s",
                    CONTENDERS,
                    name -> drain(bench, name, tenants));
        }
    }

    /** Returns the healthy tenants' events per second, from the first call until their rows are committed. */
    private static double drain(Bench bench, String contender, int tenants) throws SQLException {
        HeldTenant trial = new HeldTenant(tenants, !contender.equals("healthy"));
        try (TestDatabase database = bench.migratedDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                Connection connection = pool.getConnection()) {
            database.execute(Sql.named("features-create-sales"));
            return contender.equals("hand") ? trial.byHand(database, connection) : trial.withFanout(pool, connection);
        }
    }

    private double withFanout(HikariDataSource pool, Connection connection) throws SQLException {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "shop", stream -> stream.entities("customer", "sale"))
                .child("sales", child -> child.of("shop").transactional(this::handle))
                .build()) {
            connection.setAutoCommit(false);
            IntStream.range(0, tenants * EVENTS_PER_TENANT)
                    .mapToObj(this::event)
                    .gather(Gatherers.windowFixed(1_000))
                    .forEach(appends -> fanout.append(connection, appends));
            connection.setAutoCommit(true);
            fanout.start();
            return awaitRate(connection);
        }
    }

    private Append event(int id) {
        String type = id < tenants ? "customer" : "sale";
        return Append.to(new EntityRef("t" + id % tenants, type, Integer.toString(id)))
                .eventJson("saved", JobQueue.PAYLOAD);
    }

    private Outcome handle(Event event, Connection transaction) throws SQLException {
        EntityRef entity = event.entity();
        if (failing && entity.tenant().equals(HELD) && entity.type().equals("customer")) {
            throw new IllegalStateException("the benchmark rejects this customer");
        }
        insert(transaction, Long.parseLong(entity.id()), entity.tenant());
        return Outcome.applied();
    }

    private double byHand(TestDatabase database, Connection connection) throws SQLException {
        database.execute(Sql.named("features-fill-sales"), tenants, JobQueue.PAYLOAD, tenants * EVENTS_PER_TENANT);
        try (PreparedStatement hurry = connection.prepareStatement(Sql.named("transactions-commit-asynchronously"));
                PreparedStatement take = connection.prepareStatement(Sql.named("features-take-sales"))) {
            hurry.execute();
            connection.setAutoCommit(false);
            take.setString(2, HELD);
            long last = -1;
            while (inserted.size() < healthyEvents()) {
                take.setLong(1, last);
                try (ResultSet row = take.executeQuery()) {
                    while (row.next()) {
                        last = Math.max(last, row.getLong(1));
                        insert(connection, row.getLong(1), row.getString(2));
                    }
                }
                connection.commit();
            }
        }
        connection.setAutoCommit(true);
        return awaitRate(connection);
    }

    private void insert(Connection transaction, long id, String tenant) throws SQLException {
        firstCall.compareAndSet(0, System.nanoTime());
        try (PreparedStatement insert = transaction.prepareStatement(INSERT)) {
            insert.setLong(1, id);
            insert.setString(2, tenant);
            insert.executeUpdate();
        }
        inserted.add(id);
    }

    private int healthyEvents() {
        return (failing ? tenants - 1 : tenants) * EVENTS_PER_TENANT;
    }

    private double awaitRate(Connection connection) {
        Bench.await("the healthy tenants' calls", inserted::size, healthyEvents());
        Bench.await("their commit", () -> committedRows(connection), healthyEvents());
        double rate = healthyEvents() * 1e9 / (System.nanoTime() - firstCall.get());
        if (failing && inserted.stream().anyMatch(id -> HELD.equals("t" + id % tenants))) {
            throw new IllegalStateException("a sale has passed its failing customer");
        }
        return rate;
    }

    private static long committedRows(Connection connection) {
        try (PreparedStatement count = connection.prepareStatement(Sql.named("features-count-sales"));
                ResultSet row = count.executeQuery()) {
            row.next();
            return row.getLong(1);
        } catch (SQLException e) {
            throw new IllegalStateException("the read model cannot be counted", e);
        }
    }
}
