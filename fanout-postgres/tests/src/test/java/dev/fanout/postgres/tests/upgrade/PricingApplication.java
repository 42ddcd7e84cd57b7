// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from release 0.9.0. {@code PricingDumpGenerator} runs it on the released
 * jars, so it may use only the released API.
 *
 * <p>Two transactional projections receive products and orders from one partition. "ledger" has a strict order, and
 * "revenue" has the default settings. Each inserts a numbered row per call, as the application does per append, so
 * their tables must equal the table {@code appended}.
 */
final class PricingApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);
    static final EntityRef FAILING = EntityRef.of("product", "failing");

    /** The number of events before that of {@link #FAILING}. */
    static final int BEFORE_THE_FAILURE = 40;

    /** The number of events that the rebuild of "revenue" replays. */
    static final int HISTORY = 71;

    static final String CREATE_TABLES = """
            create table public.appended (no bigint generated always as identity, entity text, version bigint, replayed boolean);
            create table public.ledger (like public.appended including all);
            create table public.revenue (like public.appended including all)""";

    final Fanout<Connection> fanout;

    /** Makes "ledger" fail on {@link #FAILING}. */
    volatile boolean failing = true;

    volatile boolean slowReplays;

    private final AtomicInteger failures = new AtomicInteger();

    PricingApplication(DataSource pool) {
        fanout = Fanout.builder(PostgresStore.of(pool)).nodeName("pricing").stream(
                        "sales", s -> s.entities("product", "order"))
                .child("ledger", c -> c.of("sales").strictOrder().transactional(new Table("ledger")))
                .child("revenue", c -> c.of("sales").transactional(new Table("revenue")))
                .build();
    }

    void change(String type, String id) throws Exception {
        fanout.inTransaction(tx -> {
            long version = fanout.append(tx, Append.to(type, id).eventJson(type + ".changed", "{}"))
                    .version();
            insert(tx, "appended", EntityRef.of(type, id), version, false);
            return version;
        });
    }

    /** Waits until this process has tried the failing event, and the problem list names it. */
    void awaitHeldLedger() {
        await().atMost(TIMEOUT).until(() -> failures.get() > 0);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                        .anyMatch(problem -> problem.summary().contains(FAILING + " version 1")));
    }

    @Override
    public void close() {
        fanout.close();
    }

    private static void insert(Connection tx, String table, EntityRef entity, long version, boolean replayed)
            throws SQLException {
        try (PreparedStatement insert =
                tx.prepareStatement("insert into public." + table + " (entity, version, replayed) values (?, ?, ?)")) {
            insert.setString(1, entity.type() + " " + entity.id());
            insert.setLong(2, version);
            insert.setBoolean(3, replayed);
            insert.executeUpdate();
        }
    }

    private final class Table implements TransactionalProjection<Connection> {

        private final String name;

        Table(String name) {
            this.name = name;
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException, InterruptedException {
            if (failing && name.equals("ledger") && event.entity().equals(FAILING)) {
                failures.incrementAndGet();
                throw new IllegalStateException("unknown currency");
            }
            if (slowReplays && event.replayed()) {
                Thread.sleep(150); // simulated work
            }
            insert(tx, name, event.entity(), event.version(), event.replayed());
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
