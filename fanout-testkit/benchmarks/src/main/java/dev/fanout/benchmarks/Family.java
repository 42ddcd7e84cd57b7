// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.benchmarks.Way.Appender;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.virtual.ReadingStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;

/** An engine on one stream, of one partition unless said otherwise, with the children that a figure is about; all settings at their defaults. */
final class Family implements AutoCloseable {

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final LongAdder logReads = new LongAdder();
    private final LongAdder delivered = new LongAdder();
    private final Fanout<Connection> fanout;

    private Family(TestDatabase database, int partitions, Map<String, UnaryOperator<ChildSpec<Connection>>> children) {
        this.database = database;
        this.pool = Connections.pool(Address.of(database));
        ApplicationTable.create(pool);
        Storage<Connection> store =
                ReadingStore.around(Storage.of(PostgresStore.of(pool)), (log, partition, from, limit, bytes, delay) -> {
                    logReads.increment();
                    return log.read(partition, from, limit, bytes, delay);
                });
        FanoutBuilder<Connection> builder = Fanout.builder(store.asStore()).stream(
                        "things", s -> s.entities(Way.ENTITY_TYPE).partitions(partitions))
                .listener(new Counts(delivered));
        children.forEach((name, spec) -> builder.child(name, c -> spec.apply(c.of("things"))));
        this.fanout = builder.build();
    }

    static Family start(TestDatabase database, Map<String, UnaryOperator<ChildSpec<Connection>>> children) {
        return start(database, 1, children);
    }

    static Family start(
            TestDatabase database, int partitions, Map<String, UnaryOperator<ChildSpec<Connection>>> children) {
        Family family = new Family(database, partitions, children);
        family.fanout.start();
        return family;
    }

    /** An engine that runs nothing, as that of a process that only appends and consumes. */
    static Family idle(TestDatabase database, Map<String, UnaryOperator<ChildSpec<Connection>>> children) {
        return new Family(database, 1, children);
    }

    /** Has events published before anybody is there to take them. */
    static void publish(TestDatabase database, int events) throws SQLException {
        publish(database, 1, events);
    }

    static void publish(TestDatabase database, int partitions, int events) throws SQLException {
        try (Family nobody = start(database, partitions, Map.of())) {
            nobody.fill(events);
        }
    }

    void register(String queue, List<InstanceSpec> instances) {
        fanout.queue(queue).register(instances);
    }

    /** Appends events in many transactions, and waits until they are in the log. */
    void fill(int events) throws SQLException {
        FanoutFill.of(fanout, pool, events).run();
        fanout.committed();
        Bench.await(events + " events in the log", () -> database.number(Sql.named("count-log")) >= events);
    }

    /** Appends events in one transaction, so that all of them come at once; returns when that was. */
    long burst(int events) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute(Sql.named("hurry-transaction"));
            for (int left = events; left > 0; left -= Payloads.ENTITIES) {
                List<Append> batch = FanoutFill.batch(0, Math.min(left, Payloads.ENTITIES));
                fanout.append(connection, batch);
            }
            connection.commit();
            long at = System.nanoTime();
            fanout.committed();
            return at;
        }
    }

    Appender appender() throws SQLException {
        Connection connection = pool.getConnection();
        connection.setAutoCommit(false);
        return new FanoutWay.FanoutAppender(fanout, connection, true);
    }

    Fanout<Connection> fanout() {
        return fanout;
    }

    /** How many events have been delivered and acknowledged, of all children together. */
    long delivered() {
        return delivered.sum();
    }

    /** How many times the engine has read the log, each time by one statement. */
    long logReads() {
        return logReads.sum();
    }

    @Override
    public void close() {
        fanout.close();
        pool.close();
    }

    private record Counts(LongAdder delivered) implements FanoutListener {

        @Override
        public void delivered(String child, int partition, long applied, long gated, long skipped, long filtered) {
            delivered.add(applied + gated + skipped);
        }
    }
}
