// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A transaction per event in plain JDBC: the insert, a fenced gate and the commit. Each thread keeps its connection, and reads
 * no events.
 *
 * @param workload the table and the pool
 * @param threads the number of concurrent transactions
 * @param pipelined whether the gate and the commit share a round trip
 */
record HandTransactions(InsertWorkload workload, int threads, boolean pipelined) implements InsertWorkload.Source {

    private static final String GATE = Sql.named("transactions-insert-gate");

    @Override
    public void submit(long from, long to) {
        AtomicLong next = new AtomicLong(from);
        List<CompletableFuture<Void>> running = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            running.add(CompletableFuture.runAsync(() -> work(next, to), task -> new Thread(task).start()));
        }
        running.forEach(CompletableFuture::join);
    }

    private void work(AtomicLong next, long to) {
        try (Connection connection = workload.pool().getConnection();
                PreparedStatement gate = connection.prepareStatement(pipelined ? GATE + "; commit" : GATE)) {
            connection.setAutoCommit(false);
            for (long event = next.getAndIncrement(); event < to; event = next.getAndIncrement()) {
                workload.insert(connection, event);
                gate.setLong(1, event);
                gate.execute();
                // The driver sends nothing if the statement has committed.
                connection.commit();
            }
        } catch (SQLException e) {
            throw new IllegalStateException("the hand-written transaction failed", e);
        }
    }
}
