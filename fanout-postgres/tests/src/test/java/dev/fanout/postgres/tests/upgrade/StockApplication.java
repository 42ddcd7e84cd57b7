// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade. {@code DumpGenerator} runs it on the released jars and {@link
 * UpgradeTest} on the current code, so it may use only the released API.
 *
 * <p>Every projection inserts one row per delivery into a table without a key, so a repeated delivery shows as a
 * second row.
 */
final class StockApplication {

    static final String CREATE_TABLE = """
            create table public.delivery (
                no bigint generated always as identity, child text, part text, version bigint, payload text)""";

    static final Duration DELAY = Duration.ofHours(1);
    static final Filter NORTH = Filter.type("part.*").where("payload.site").equalTo("north");
    static final Rollup STOCK = Rollup.named("stock", event -> {
        Part part = event.payload().as(Part.class);
        return Contribution.to(part.site(), part.pieces());
    });

    record Part(String site, int pieces) {}

    /** Decides the outcome of a delivery before it is recorded. Only an acknowledged delivery is recorded. */
    interface Interceptor {
        Outcome before(String child, Event event) throws InterruptedException;
    }

    private StockApplication() {}

    static Fanout<Connection> build(DataSource pool, Interceptor interceptor) {
        Settings settings = Settings.defaults()
                .attempts(2)
                .retryBackoff(Duration.ofMillis(10))
                .slabRecords(4)
                .pollInterval(Duration.ofMillis(100))
                .reconcileInterval(Duration.ofMillis(200))
                .heartbeatInterval(Duration.ofMillis(500))
                .leaseLength(Duration.ofSeconds(3));
        return Fanout.builder(PostgresStore.of(pool)).settings(settings).nodeName("stock").stream(
                        "parts", s -> s.entities("part").partitions(2))
                .child(
                        "plain",
                        c -> c.of("parts").projection(event -> {
                            try (Connection connection = pool.getConnection()) {
                                return new DeliveryTable("plain", interceptor).apply(event, connection);
                            }
                        }))
                .child("parking", c -> c.of("parts").transactional(new DeliveryTable("parking", interceptor)))
                .child("rebuilt", c -> c.of("parts").transactional(new DeliveryTable("rebuilt", interceptor)))
                .child("north", c -> c.of("parts").filter(NORTH).transactional(new DeliveryTable("north", interceptor)))
                .child(
                        "delayed",
                        c -> c.of("parts").delay(DELAY).transactional(new DeliveryTable("delayed", interceptor)))
                .child("stock", c -> c.of("parts").transactional(STOCK))
                .child("orders", c -> c.of("parts").queue())
                .build();
    }

    private record DeliveryTable(String child, Interceptor interceptor) implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException, InterruptedException {
            Outcome outcome = interceptor.before(child, event);
            if (outcome.acknowledged()) {
                try (PreparedStatement insert = tx.prepareStatement(
                        "insert into public.delivery (child, part, version, payload) values (?, ?, ?, ?)")) {
                    insert.setString(1, child);
                    insert.setString(2, event.entity().id());
                    insert.setLong(3, event.version());
                    insert.setString(4, event.payload().json());
                    insert.executeUpdate();
                }
            }
            return outcome;
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            try (PreparedStatement delete = tx.prepareStatement("delete from public.delivery where child = ?")) {
                delete.setString(1, child);
                delete.executeUpdate();
            }
        }
    }
}
