// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from release 0.10.0. {@code RentalDumpGenerator} runs it on the released
 * jars, so it may use only the released API.
 *
 * <ul>
 *   <li>The queue "webhooks" receives the rentals, and the joining projection "charges" receives tariffs and invoices.
 *   <li>The second version adds the stream "activity", which includes the members and the rentals. Its projection
 *       "usage" starts from the history.
 * </ul>
 *
 * <p>Each append and each successful call inserts a numbered row into the table {@code journal}, so a missed, repeated
 * or reordered event shows.
 */
final class RentalApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** The instances of "webhooks". */
    static final String ACTIVE = "active";

    static final String PAUSED = "paused";

    /** The number of events that the backfill of "usage" replays. */
    static final int HISTORY = 70;

    static final String CREATE_TABLE = """
            create table public.journal (
                no bigint generated always as identity, writer text, type text, id text, version bigint, replayed boolean)""";

    final Fanout<Connection> fanout;
    final Queue webhooks;

    /** Makes "charges" park every tariff. */
    volatile boolean rejectsTariffs;

    volatile boolean slowReplays;

    private final DataSource pool;

    static RentalApplication firstVersion(DataSource pool) {
        return new RentalApplication(pool, false);
    }

    static RentalApplication secondVersion(DataSource pool) {
        return new RentalApplication(pool, true);
    }

    private RentalApplication(DataSource pool, boolean hasUsage) {
        this.pool = pool;
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool)).nodeName("rentals").stream(
                        "members", s -> s.entities("member"))
                .stream("rentals", s -> s.entities("rental"))
                .stream("billing", s -> s.entities("tariff", "invoice"))
                .child("webhooks", c -> c.of("rentals").queue())
                .child("charges", c -> c.of("billing").transactional(this::applyCharge));
        if (hasUsage) {
            builder.stream("activity", s -> s.including("members", "rentals"));
            builder.child(
                    "usage", c -> c.of("activity").fromHistory().strictOrder().transactional(this::applyUsage));
        }
        fanout = builder.build();
        webhooks = fanout.queue("webhooks");
    }

    /** Starts one consumer for all instances. */
    void consume() {
        webhooks.consume(ConsumerSpec.of(item -> {
            try (Connection connection = pool.getConnection()) {
                return insert(connection, item.instance(), item.event());
            }
        }));
    }

    void change(String type, String id) throws Exception {
        fanout.inTransaction(tx -> {
            long version = fanout.append(tx, Append.to(type, id).eventJson(type + ".changed", "{}"))
                    .version();
            insert(tx, "application", EntityRef.of(type, id), version, false);
            return version;
        });
    }

    List<Status.Problem> orderWarnings() {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("order_broken"))
                .toList();
    }

    @Override
    public void close() {
        fanout.close();
    }

    private Outcome applyCharge(Event event, Connection tx) throws SQLException {
        if (rejectsTariffs && event.entity().type().equals("tariff")) {
            return Outcome.park("unknown currency");
        }
        return insert(tx, "charges", event);
    }

    private Outcome applyUsage(Event event, Connection tx) throws SQLException, InterruptedException {
        if (slowReplays && event.replayed()) {
            Thread.sleep(150); // simulated work
        }
        return insert(tx, "usage", event);
    }

    private static Outcome insert(Connection connection, String writer, Event event) throws SQLException {
        insert(connection, writer, event.entity(), event.version(), event.replayed());
        return Outcome.applied();
    }

    private static void insert(Connection connection, String writer, EntityRef entity, long version, boolean replayed)
            throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                "insert into public.journal (writer, type, id, version, replayed) values (?, ?, ?, ?, ?)")) {
            insert.setString(1, writer);
            insert.setString(2, entity.type());
            insert.setString(3, entity.id());
            insert.setLong(4, version);
            insert.setBoolean(5, replayed);
            insert.executeUpdate();
        }
    }
}
