// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** A plain projection with eight calls at once, as {@code @FanoutHandler} declares it. */
final class ProjectionJobQueue implements JobQueue {
    private final CompletableFuture<LongConsumer> handler = new CompletableFuture<>();
    private final Fanout<Connection> fanout;

    ProjectionJobQueue(DataSource pool) {
        this.fanout = Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                .child(
                        "jobs",
                        c -> c.of("orders").concurrency(THREADS).projection(event -> {
                            handler.join().accept(Long.parseLong(event.entity().id()));
                            return Outcome.applied();
                        }))
                .build();
    }

    @Override
    public void enqueue(Connection transaction, long id) {
        fanout.append(transaction, Append.to("order", Long.toString(id)).eventJson("order.placed", PAYLOAD));
    }

    @Override
    public void committed() {
        fanout.committed();
    }

    @Override
    public void consume(LongConsumer consumer) {
        handler.complete(consumer);
        fanout.start();
    }

    @Override
    public void close() {
        fanout.close();
    }
}
