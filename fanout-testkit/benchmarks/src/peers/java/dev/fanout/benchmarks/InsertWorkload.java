// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.InsertApplication.Ordered;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.springframework.jdbc.core.JdbcTemplate;

/** A connection pool and a table that gets one row per event. Times a backlog from its first insert to its last. */
final class InsertWorkload implements AutoCloseable {

    private static final int POOL_SIZE = 20;
    private static final int SMALLEST_BACKLOG = 100;
    private static final int SMALLEST_BACKLOG_OF_LISTS = 1_000;
    private static final String INSERT = Sql.named("transactions-insert-effect");

    /** Causes one insert for each event number from {@code from} up to, but excluding, {@code to}. */
    interface Source {
        void submit(long from, long to);

        /** Returns whether it inserts lists. A rate then needs a backlog of several lists. */
        default boolean insertsLists() {
            return false;
        }
    }

    private record Sample(long inserts, long nanos, long roundTrips) {}

    private final HikariDataSource pool = new HikariDataSource();
    private final JdbcTemplate jdbc = new JdbcTemplate(pool);
    private final LongSupplier roundTrips;
    private final AtomicLong inserts = new AtomicLong();
    private final Map<Source, Double> lastRates = new LinkedHashMap<>();
    private volatile long from;
    private volatile long to;
    private volatile Sample first = new Sample(0, 0, 0);
    private volatile Sample last = first;

    InsertWorkload(String url, LongSupplier roundTrips) {
        this.roundTrips = roundTrips;
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(POOL_SIZE);
    }

    HikariDataSource pool() {
        return pool;
    }

    /** Inserts in the current Spring transaction. */
    void insert(long event) {
        jdbc.update(INSERT, event);
        count(1);
    }

    void insert(Connection connection, long event) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(INSERT)) {
            insert.setLong(1, event);
            insert.executeUpdate();
        }
        count(1);
    }

    /** Inserts in the current Spring transaction, with one JDBC batch. */
    void insertAll(List<Ordered> events) {
        insertAll(jdbc, events);
    }

    void insertAll(JdbcTemplate template, List<Ordered> events) {
        try {
            template.batchUpdate(INSERT, events, events.size(), (insert, event) -> insert.setLong(1, event.number()));
        } finally {
            // A repeated event fails on the primary key. It must count, so that the check after the drain finds it.
            count(events.size());
        }
    }

    private void count(int added) {
        long count = inserts.addAndGet(added);
        if (count == from + added) {
            first = new Sample(count, System.nanoTime(), roundTrips.getAsLong());
        } else if (count == to) {
            last = new Sample(count, System.nanoTime(), roundTrips.getAsLong());
        }
    }

    /** Returns events per second, for a backlog that lasts for the window at the source's previous rate. */
    double rate(Duration window, Source source) {
        long smallest = source.insertsLists() ? SMALLEST_BACKLOG_OF_LISTS : SMALLEST_BACKLOG;
        long events = Math.max(smallest, Math.round(lastRates.getOrDefault(source, 0.0) * window.toMillis() / 1000));
        return rate(events, source);
    }

    double rate(long events, Source source) {
        run(events, source);
        double rate = (last.inserts - first.inserts) * 1e9 / (last.nanos - first.nanos);
        lastRates.put(source, rate);
        return rate;
    }

    /** Returns the round trips per event of the last backlog, on all connections, without the insert. */
    double addedRoundTrips() {
        return (double) (last.roundTrips - first.roundTrips) / (to - from - 1) - 1;
    }

    /** Submits events, and waits until their rows are committed. */
    void run(long events, Source source) {
        from = to;
        to = from + events;
        source.submit(from, to);
        Bench.await("the inserts", inserts::get, to);
        String count = Sql.named("transactions-count-effects");
        Bench.await("the commits", () -> jdbc.queryForObject(count, Long.class, from), events);
        if (inserts.get() != to) {
            throw new IllegalStateException((inserts.get() - to) + " inserts were repeated");
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
