// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

/** A database with three streams in one lane: {@code sales} may include {@code orders}, and {@code things} is unrelated. */
final class InclusionLane implements AutoCloseable {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final boolean includes;
    private final TestDatabase database;
    private final HikariDataSource pool;
    private final Connection connection;
    private Fanout<Connection> fanout;

    InclusionLane(Bench bench, boolean includes) throws SQLException {
        this.includes = includes;
        this.database = bench.migratedDatabase();
        database.execute(Sql.named("track-statements"));
        this.pool = Connections.pool(Address.of(database));
        this.fanout = engine();
        this.connection = database.connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute(Sql.named("hurry-session"));
        }
        connection.setAutoCommit(false);
        fanout.start();
        Bench.await("the inclusion", () -> database.number(Sql.named("inclusion-count-active")) == (includes ? 1 : 0));
    }

    private Fanout<Connection> engine() {
        return Fanout.builder(PostgresStore.of(pool)).stream("things", stream -> stream.entities(Way.ENTITY_TYPE))
                .stream("orders", stream -> stream.entities("order"))
                .stream("sales", stream -> includes ? stream.including("orders") : stream)
                .child("nothing", child -> child.of("things").projection(event -> Outcome.applied()))
                .build();
    }

    /** Publishes transactions of the unrelated stream one by one, and returns the buffers and microseconds per event. */
    double[] publish(int transactions, int size) throws SQLException {
        double[] before = publicationTotals();
        for (int i = 0; i < transactions; i++) {
            List<Appended> appended = fanout.append(connection, FanoutFill.batch(i, size));
            connection.commit();
            fanout.committed();
            Applied result = fanout.awaitApplied("nothing", appended.get(size - 1), Duration.ofMinutes(1));
            if (result != Applied.APPLIED) {
                throw new IllegalStateException("awaitApplied returned " + result);
            }
        }
        double[] after = publicationTotals();
        int events = transactions * size;
        return new double[] {(after[0] - before[0]) / events, (after[1] - before[1]) / events};
    }

    private double[] publicationTotals() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(Sql.named("inclusion-sum-publications"))) {
            row.next();
            return new double[] {row.getDouble(1), row.getDouble(2)};
        } finally {
            connection.rollback();
        }
    }

    /** Replaces the node by an engine that only appends. */
    void stopNode() {
        fanout.close();
        fanout = engine();
    }

    /** Appends to the source, and returns the microseconds of CPU time per transaction in this thread and its backend. */
    double append(int transactions) throws SQLException {
        double serverBefore = ServerCpu.backendMillis(connection);
        long jvmBefore = THREADS.getCurrentThreadCpuTime();
        for (int i = 0; i < transactions; i++) {
            fanout.append(
                    connection, Append.to("order", Payloads.entity(i)).eventJson(Way.EVENT_TYPE, Payloads.document()));
            connection.commit();
        }
        double jvm = (THREADS.getCurrentThreadCpuTime() - jvmBefore) / 1e3;
        return (jvm + (ServerCpu.backendMillis(connection) - serverBefore) * 1e3) / transactions;
    }

    @Override
    public void close() throws SQLException {
        try (database;
                pool;
                connection) {
            fanout.close();
        }
    }
}
