// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from release 0.8.0. {@code SupportDumpGenerator} runs it on the released
 * jars, so it may use only the released API.
 *
 * <p>Both projections are transactional, and have default settings and one partition. "overview" receives customers and
 * contracts, and "inbox" receives tickets. Each inserts a row per call, so a repeated event shows.
 */
final class SupportApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);
    static final EntityRef GIVEN_UP = EntityRef.of("ticket", "given-up");

    /** The number of events that the rebuild of "overview" replays. */
    static final int HISTORY = 70;

    static final String CREATE_TABLES = """
            create table public.overview (no bigint generated always as identity, entity text, version bigint, replayed boolean);
            create table public.inbox (like public.overview including all)""";

    final Fanout<Connection> fanout;

    /** If {@code impaired} is set, every ticket fails, and replays are slow. */
    SupportApplication(DataSource pool, boolean impaired) {
        fanout = Fanout.builder(PostgresStore.of(pool)).nodeName("support").stream(
                        "accounts", s -> s.entities("customer", "contract"))
                .stream("tickets", s -> s.entities("ticket"))
                .child("overview", c -> c.of("accounts").transactional(new Table("overview", impaired)))
                .child("inbox", c -> c.of("tickets").transactional(new Table("inbox", impaired)))
                .build();
    }

    void change(String type, String id) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to(type, id).eventJson(type + ".changed", "{}")));
    }

    @Override
    public void close() {
        fanout.close();
    }

    private record Table(String name, boolean impaired) implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException, InterruptedException {
            if (impaired && event.entity().type().equals("ticket")) {
                throw new IllegalStateException("subject too long");
            }
            if (impaired && event.replayed()) {
                Thread.sleep(150); // simulated work
            }
            try (PreparedStatement insert = tx.prepareStatement(
                    "insert into public." + name + " (entity, version, replayed) values (?, ?, ?)")) {
                insert.setString(1, event.entity().type() + " " + event.entity().id());
                insert.setLong(2, event.version());
                insert.setBoolean(3, event.replayed());
                insert.executeUpdate();
            }
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            try (Statement statement = tx.createStatement()) {
                statement.execute("delete from public." + name);
            }
        }
    }
}
