// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Way.Appender;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.SplittableRandom;
import org.postgresql.PGConnection;

/** One connection that writes to a database of its own, with no consumer, and measures its CPU time. */
final class WriterSession implements AutoCloseable {

    /** What a transaction does besides the application's UPDATE. */
    enum Kind {
        /** Nothing. */
        UPDATE,
        /** Inserts the event and the outbox row by hand. */
        ROWS,
        /** The same with a NOTIFY. */
        NOTIFY,
        /** Calls {@code append}. */
        FANOUT,
        /** Calls {@code fanout.emit} in a statement of its own. */
        EMIT,
        /** Calls {@code fanout.emit} from a row trigger. */
        TRIGGER
    }

    /** Microseconds of CPU time per transaction. */
    record Cost(double jvm, double server) {}

    @FunctionalInterface
    private interface Transaction {
        void run(String entity) throws SQLException;
    }

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final SplittableRandom random = new SplittableRandom(1);
    private final TestDatabase database;
    private final Family family;
    private final HikariDataSource pool;
    private final Connection connection;
    private final long backend;
    private final Transaction transaction;

    WriterSession(Bench bench, Kind kind) throws SQLException {
        database = bench.migratedDatabase();
        family = Family.idle(database, Map.of());
        database.execute(Sql.named("hand-create-tables"));
        pool = Connections.pool(Address.of(database));
        connection = pool.getConnection();
        backend = connection.unwrap(PGConnection.class).getBackendPID();
        try (Statement statement = connection.createStatement()) {
            // Flushing the WAL costs every kind the same CPU time, which would move all ratios towards 1.
            statement.execute(Sql.named("hurry-session"));
        }
        connection.setAutoCommit(false);
        transaction = prepare(kind);
    }

    private Transaction prepare(Kind kind) throws SQLException {
        return switch (kind) {
            case UPDATE -> this::update;
            case ROWS -> appending(new HandAppender(connection, false));
            case NOTIFY -> appending(new HandAppender(connection, true));
            case FANOUT -> appending(new FanoutWay.FanoutAppender(family.fanout(), connection, true));
            case EMIT -> emitting(connection.prepareStatement(Sql.named("writer-emit")));
            case TRIGGER -> {
                database.execute(Sql.named("writer-create-trigger").replace("{{payload}}", Payloads.document()));
                yield this::update;
            }
        };
    }

    private void update(String entity) throws SQLException {
        ApplicationTable.update(connection, entity);
        connection.commit();
    }

    private static Transaction appending(Appender appender) {
        return entity -> appender.append(entity, Payloads.document());
    }

    private Transaction emitting(PreparedStatement emit) {
        return entity -> {
            ApplicationTable.update(connection, entity);
            emit.setString(1, Way.ENTITY_TYPE);
            emit.setString(2, entity);
            emit.setString(3, Way.EVENT_TYPE);
            emit.setString(4, Payloads.document());
            emit.execute();
            connection.commit();
        };
    }

    /** Runs transactions on the calling thread. */
    Cost run(int transactions) throws SQLException {
        double serverBefore = ServerCpu.processMillis(backend);
        long jvmBefore = THREADS.getCurrentThreadCpuTime();
        for (int i = 0; i < transactions; i++) {
            transaction.run(Payloads.entity(random.nextInt(Payloads.ENTITIES)));
        }
        double jvm = (THREADS.getCurrentThreadCpuTime() - jvmBefore) / 1e3;
        double server = (ServerCpu.processMillis(backend) - serverBefore) * 1e3;
        return new Cost(jvm / transactions, server / transactions);
    }

    /** Counts the events in fanout's outbox. */
    long appended() {
        return database.number(Sql.named("documents-count-outbox"));
    }

    @Override
    public void close() throws SQLException {
        try (database;
                family;
                pool) {
            connection.close();
        }
    }
}
