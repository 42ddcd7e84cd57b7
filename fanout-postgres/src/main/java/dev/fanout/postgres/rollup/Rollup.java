// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;

/**
 * Counts entities by group, and sums an amount of each: a projection that keeps its totals in the primary's database.
 *
 * <pre>{@code
 * Rollup stock = Rollup.named("stock", event -> {
 *     Part part = event.payload().as(Part.class);
 *     return Contribution.to(part.warehouse(), part.pieces());
 * });
 * // .child("stock", c -> c.of("parts").transactional(stock))
 * Optional<Total> hamburg = stock.total(connection, "hamburg");
 * }</pre>
 *
 * <p>An entity is in one group at a time, or in none. Its event says where it is now and with what amount, not what changed; the
 * rollup keeps that with the event's version, and applies the difference between the new and the old in the transaction of the
 * delivery. So totals are right whatever comes twice, late or in another order, and can be filled again from history.
 *
 * <p>A slab of events costs two round trips and one write for each group and entity in it. Partitions that meet in a group
 * wait for each other neither there nor anywhere else.
 *
 * <p>The totals of all rollups are in the view {@code rollup_total} of the store's schema, for queries of the application's own:
 * {@code rollup}, {@code tenant}, {@code group_id}, {@code entities}, {@code amount}, {@code lowest}, {@code highest}.
 *
 * <p>Immutable, and safe for use by many threads. One rollup belongs to one child.
 */
public final class Rollup implements TransactionalProjection<Connection> {

    /** The schema of a {@code PostgresStore} that is given no other. */
    private static final String SCHEMA = "fanout";

    private static final int LONGEST = 127;

    private final String name;
    private final Function<Event, Contribution> contribution;
    private final RollupTables tables;

    private Rollup(String name, Function<Event, Contribution> contribution, SchemaName schema) {
        this.name = name;
        this.contribution = contribution;
        this.tables = new RollupTables(name, new Statements(schema));
    }

    /**
     * Makes a rollup in the schema {@code fanout}.
     *
     * @param name its name, which its rows bear, 1 to 127 characters; one with other contributions needs another name, or a rebuild
     * @param contribution says what an event's entity adds as of that event, from nothing but the event; not asked about tombstones,
     *     whose entities add nothing. What it throws is a failure of the event
     * @return the rollup
     * @throws IllegalArgumentException if the name is empty or too long
     */
    public static Rollup named(String name, Function<Event, Contribution> contribution) {
        if (name.isBlank() || name.length() > LONGEST || name.indexOf(0) >= 0) {
            throw new IllegalArgumentException(
                    "invalid rollup '" + FanoutException.oneLine(name) + "': use 1 to " + LONGEST + " characters");
        }
        return new Rollup(name, Objects.requireNonNull(contribution, "contribution"), new SchemaName(SCHEMA));
    }

    /**
     * Puts the rollup into another schema.
     *
     * @param schema the schema of the store, as {@code PostgresStore.builder(..).schema(..)} has it
     * @return a rollup of the same name there
     * @throws IllegalArgumentException if it is not a plain lower-case name
     */
    public Rollup schema(String schema) {
        return new Rollup(name, contribution, new SchemaName(schema));
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        return apply(List.of(event), tx).get(0);
    }

    @Override
    public List<Outcome> apply(List<Event> slab, Connection tx) throws SQLException {
        SortedMap<EntityRef, Share> newest = Changes.newest(slab, contribution);
        if (!newest.isEmpty()) {
            write(newest, tx);
        }
        return Collections.nCopies(slab.size(), Outcome.applied());
    }

    private void write(SortedMap<EntityRef, Share> newest, Connection tx) throws SQLException {
        Map<EntityRef, Share> held = tables.held(newest.keySet(), tx);
        Changes changes = Changes.between(newest, held);
        if (!changes.shares().isEmpty()) {
            tables.write(changes, held, tx);
        }
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        tables.empty(tx);
    }

    /**
     * Reads the total of a group of the default tenant.
     *
     * @param connection any connection to the primary or a replica; within a transaction, as that one sees it
     * @param group the group's name
     * @return the total; empty if nothing is in the group
     * @throws SQLException if it could not be read
     */
    public Optional<Total> total(Connection connection, String group) throws SQLException {
        return total(connection, EntityRef.DEFAULT_TENANT, group);
    }

    /**
     * Reads the total of a group.
     *
     * @param connection any connection to the primary or a replica; within a transaction, as that one sees it
     * @param tenant whose group
     * @param group the group's name
     * @return the total; empty if nothing is in the group
     * @throws SQLException if it could not be read
     */
    public Optional<Total> total(Connection connection, String tenant, String group) throws SQLException {
        return tables.total(tenant, group, connection);
    }
}
