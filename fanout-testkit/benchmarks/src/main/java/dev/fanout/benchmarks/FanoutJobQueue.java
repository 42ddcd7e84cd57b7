// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** A queue with one FIFO instance and eight items in flight, as {@code @FanoutConsumer(concurrency = "8")} declares it. */
final class FanoutJobQueue implements JobQueue {
    private final Fanout<Connection> fanout;

    FanoutJobQueue(DataSource pool) {
        this.fanout = Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                .child("jobs", c -> c.of("orders").queue())
                .build();
        fanout.queue("jobs").register(InstanceSpec.of("worker").inFlight(THREADS));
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
    public void consume(LongConsumer handler) {
        fanout.start();
        fanout.queue("jobs")
                .consume(ConsumerSpec.of(item -> {
                            handler.accept(Long.parseLong(item.event().entity().id()));
                            return Outcome.applied();
                        })
                        .instance("worker")
                        .concurrency(THREADS));
    }

    @Override
    public void close() {
        fanout.close();
    }
}
