// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** Takes up to a hundred jobs per transaction with {@code SKIP LOCKED}. It has no order, leases or retries. */
final class HandJobQueue implements JobQueue {
    private static final String INSERT = Sql.named("jobs-insert");

    private final DataSource pool;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final Semaphore commits = new Semaphore(0);
    private volatile boolean closed;

    HandJobQueue(TestDatabase database, DataSource pool) {
        this.pool = pool;
        database.execute(Sql.named("jobs-create-table"));
    }

    @Override
    public void enqueue(Connection transaction, long id) throws SQLException {
        try (PreparedStatement insert = transaction.prepareStatement(INSERT)) {
            insert.setLong(1, id);
            insert.setString(2, PAYLOAD);
            insert.executeUpdate();
        }
    }

    @Override
    public void committed() {
        commits.release();
    }

    @Override
    public void consume(LongConsumer handler) {
        for (int i = 0; i < THREADS; i++) {
            threads.execute(() -> work(handler));
        }
    }

    private void work(LongConsumer handler) {
        try (Connection connection = pool.getConnection();
                PreparedStatement take = connection.prepareStatement(Sql.named("jobs-take"))) {
            connection.setAutoCommit(false);
            while (!closed) {
                int count = 0;
                try (ResultSet row = take.executeQuery()) {
                    for (; row.next(); count++) {
                        handler.accept(row.getLong(1));
                    }
                }
                connection.commit();
                if (count < QueueFigure.BATCH && commits.tryAcquire(1, TimeUnit.SECONDS)) {
                    commits.drainPermits();
                }
            }
        } catch (SQLException | InterruptedException e) {
            if (!closed) {
                throw new IllegalStateException("a worker has failed", e);
            }
        }
    }

    @Override
    public void close() {
        closed = true;
        threads.shutdownNow();
        Bench.await("the end of the workers", threads::isTerminated);
    }
}
