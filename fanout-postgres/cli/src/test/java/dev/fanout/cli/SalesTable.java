// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.internal.store.TableCopies;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A running application whose handler {@code revenue} names the table {@code sale}, as the Spring Boot starter would declare it.
 * The table has the rows of two events.
 */
final class SalesTable
        implements AutoCloseable,
                ProjectionAdapter,
                TransactionalProjection<Connection>,
                Generations<TransactionalProjection<Connection>> {

    final Fanout<Connection> fanout;

    /** Fails to open a new generation, as a release with other tables does. */
    volatile boolean refusesCopies;

    SalesTable(TestDatabase database) throws Exception {
        database.reset();
        database.execute("drop table if exists sale cascade; create table sale (id text primary key)");
        // Copies need an interceptor, which the starter always has.
        PostgresStore store = PostgresStore.builder(database.pool(8))
                .deliveryInterceptor((connection, work) -> {
                    work.run(() -> {});
                    connection.commit();
                })
                .build();
        fanout = Fanout.builder(store)
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(100))
                        .leaseLength(Duration.ofSeconds(5)))
                .stream("orders", stream -> stream.entities("order"))
                .child("revenue", child -> child.of("orders").transactional(this))
                .build();
        fanout.start();
        for (String id : List.of("1", "2")) {
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", id).event("order.placed", null)));
        }
        Drained.await(fanout, Duration.ofSeconds(60));
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement("insert into sale values (?)")) {
            insert.setString(1, event.entity().id());
            insert.execute();
        }
        return Outcome.applied();
    }

    @Override
    public void reset(Connection tx) throws Exception {
        copies().truncate(tx, tables());
    }

    @Override
    public TransactionalProjection<Connection> open(int generation) {
        if (refusesCopies && generation > 0) {
            throw new IllegalStateException("refused");
        }
        Optional<TableCopies.Copy> copy = copies().open("revenue", generation, tables());
        return (event, tx) -> {
            if (copy.isPresent()) {
                copy.get().enter(tx);
            }
            return apply(event, tx);
        };
    }

    @Override
    public void activate(int generation) {
        copies().replaceRows("revenue", generation);
    }

    private TableCopies copies() {
        return EngineAccess.of(fanout).tableCopies();
    }

    @Override
    public List<String> tables() {
        return List.of("sale");
    }

    @Override
    public boolean canReset() {
        return true;
    }

    @Override
    public Generations<?> generations() {
        return this;
    }

    @Override
    public void close() {
        fanout.close();
    }
}
