// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.LongConsumer;

/** An engine with product documents, and a stream of appended events to compare them with. Each has one child. */
final class ProductNode implements AutoCloseable {

    /** The single-row transactions that are compared. */
    enum Write {
        PLAIN("plain-product-price"),
        PLAIN_UNUSED("plain-product-stock"),
        TRIGGER("product-price"),
        TRIGGER_UNUSED("product-stock"),
        /** The caller passes a connection to a database with the baseline's schema and triggers. */
        BASELINE_TRIGGER("product-price"),
        BASELINE_PLAIN("plain-product-price"),
        /** Appends an event, and calls {@code committed()}. */
        APPEND("plain-product-price"),
        APPEND_UNSIGNALLED("plain-product-price");

        private final String sql;

        Write(String statement) {
            this.sql = Sql.named("documents-update-" + statement);
        }
    }

    private final HikariDataSource pool;
    private final DocumentStream documents;
    private final Fanout<Connection> fanout;

    /** Installs the triggers, but does not start the engine. Both children pass each event's id to {@code applied}. */
    static ProductNode reporting(Address address, LongConsumer applied) {
        return new ProductNode(address, event -> {
            applied.accept(Long.parseLong(event.entity().id()));
            return Outcome.applied();
        });
    }

    /** The same with another projection. */
    ProductNode(Address address, Projection child) {
        pool = Connections.pool(address);
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
        documents = definition().declare(builder);
        fanout = builder.stream("things", s -> s.entities(Way.ENTITY_TYPE))
                .child("products", c -> c.of("product").selfGated(child))
                .child("counter", c -> c.of("things").selfGated(child))
                .build();
        documents.open(fanout);
    }

    static Documents definition() {
        return Documents.of("product")
                .view("product_search")
                .table("product", "id")
                .table("product_tag", "product_id")
                .table("brand", "id", Sql.named("documents-find-products"))
                .installTriggers();
    }

    void start() {
        fanout.start();
    }

    /** Waits until the backfill and all refreshes have finished, and the children have caught up. */
    void awaitIdle() {
        Bench.await("an idle engine", () -> {
            Bench.pause(Duration.ofMillis(50));
            DocumentStream.State state = documents.state();
            return state.backfilled()
                    && state.refreshes() == 0
                    && fanout.status().isDrained();
        });
    }

    Connection connect() throws SQLException {
        Connection connection = pool.getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    /** Runs one transaction, and returns the {@link System#nanoTime()} at which its commit returned. */
    long write(Connection connection, Write write, long product) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement(write.sql)) {
            update.setLong(1, product);
            if (update.executeUpdate() != 1) {
                throw new IllegalStateException("product " + product + " does not exist");
            }
        }
        if (write == Write.APPEND || write == Write.APPEND_UNSIGNALLED) {
            fanout.append(
                    connection,
                    Append.to(Way.ENTITY_TYPE, Long.toString(product)).eventJson(Way.EVENT_TYPE, Payloads.document()));
        }
        connection.commit();
        long committed = System.nanoTime();
        if (write == Write.APPEND) {
            fanout.committed();
        }
        return committed;
    }

    static void commit(Connection connection, String statementName) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(Sql.named(statementName));
        }
        connection.commit();
    }

    @Override
    public void close() {
        fanout.close();
        pool.close();
    }
}
