// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** The library with one stream of one partition and a plain child for each consumer. */
final class FanoutWay implements Way {

    static final Settings LINGERING = Settings.defaults().relayLinger(Duration.ofMillis(50));

    private static final Handler NOBODY = (entity, version) -> {};

    private final HikariDataSource pool;
    private final Fanout<Connection> fanout;
    private final boolean signalled;
    private final Counts counts = new Counts();
    private volatile Handler handler = NOBODY;

    FanoutWay(Address address, int consumers, Settings settings, boolean signalled) {
        this.pool = Connections.pool(address, consumers);
        this.signalled = signalled;
        ApplicationTable.create(pool);
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool)).stream(
                        "things", s -> s.entities(ENTITY_TYPE))
                .settings(settings)
                .listener(counts);
        for (int consumer = 0; consumer < consumers; consumer++) {
            builder.child(child(consumer), c -> c.of("things").projection(this::apply));
            counts.delivered.put(child(consumer), new AtomicLong());
        }
        this.fanout = builder.build();
    }

    private static String child(int consumer) {
        return "counter" + consumer;
    }

    @Override
    public FanoutAppender appender() throws SQLException {
        Connection connection = pool.getConnection();
        connection.setAutoCommit(false);
        return new FanoutAppender(fanout, connection, signalled);
    }

    @Override
    public void fill(long events) throws SQLException {
        FanoutFill.of(fanout, pool, events).run();
    }

    @Override
    public Delivery deliver(Handler to) {
        handler = to;
        fanout.start();
        return new Running();
    }

    @Override
    public void close() {
        fanout.close();
        pool.close();
    }

    private Outcome apply(Event event) {
        handler.handle(event.entity().id(), event.version());
        return Outcome.applied();
    }

    static final class FanoutAppender implements Appender {

        private final Fanout<Connection> fanout;
        private final Connection connection;
        private final boolean signalled;

        FanoutAppender(Fanout<Connection> fanout, Connection connection, boolean signalled) {
            this.fanout = fanout;
            this.connection = connection;
            this.signalled = signalled;
        }

        @Override
        public long append(String entity, String payload) throws SQLException {
            return commit(entity, payload).version();
        }

        /** Appends an event, and returns the milliseconds from its commit to the return of {@code awaitApplied}. */
        double appendAndAwait(String entity) throws SQLException {
            Appended appended = commit(entity, Payloads.document());
            long committed = System.nanoTime();
            Applied result = fanout.awaitApplied(child(0), appended, Duration.ofMinutes(1));
            if (result != Applied.APPLIED) {
                throw new IllegalStateException("awaitApplied returned " + result);
            }
            return (System.nanoTime() - committed) / 1e6;
        }

        private Appended commit(String entity, String payload) throws SQLException {
            ApplicationTable.update(connection, entity);
            Appended appended =
                    fanout.append(connection, Append.to(ENTITY_TYPE, entity).eventJson(EVENT_TYPE, payload));
            connection.commit();
            if (signalled) {
                fanout.committed();
            }
            return appended;
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }

    private final class Running implements Delivery {

        @Override
        public long acknowledged() {
            return counts.delivered.values().stream()
                    .mapToLong(AtomicLong::get)
                    .min()
                    .orElseThrow();
        }

        @Override
        public long readyAt() {
            return counts.laneTakenAt.get();
        }

        @Override
        public void close() {
            fanout.close();
        }
    }

    /** Counts what has been delivered and its cursor durably advanced. */
    private static final class Counts implements FanoutListener {

        private final Map<String, AtomicLong> delivered = new HashMap<>();
        private final AtomicLong laneTakenAt = new AtomicLong();

        @Override
        public void delivered(String child, int partition, long applied, long gated, long skipped, long filtered) {
            Objects.requireNonNull(delivered.get(child)).addAndGet(applied + gated + skipped);
        }

        @Override
        public void leaseTaken(String resource, long token) {
            if (resource.startsWith("lane/")) {
                laneTakenAt.compareAndSet(0, System.nanoTime());
            }
        }
    }
}
