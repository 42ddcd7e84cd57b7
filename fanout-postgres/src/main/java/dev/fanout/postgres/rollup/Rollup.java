// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Totals;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.rollup.internal.Changes;
import dev.fanout.postgres.rollup.internal.Share;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A projection that counts entities by group and sums an amount for each group. It keeps the totals in the store's
 * database.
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
 * <p>An entity belongs to at most one group at a time. Each event gives the entity's current group and amount, not a
 * change. The rollup stores that share with the event's version, and applies the difference from the previous share in
 * the delivery's transaction. Totals therefore stay correct with duplicate, late or reordered events, and can be
 * rebuilt from history.
 *
 * <p>A batch costs two round trips, and one write for each group and entity in it. Partitions do not block each other,
 * even when they update the same group.
 *
 * <p>To query totals with SQL, use the view {@code rollup_total} in the store's schema. Its columns are {@code rollup},
 * {@code tenant}, {@code group_id}, {@code entities}, {@code amount}, {@code lowest} and {@code highest}.
 *
 * <p>Immutable and thread-safe. Use each rollup for only one child. A new child starts with the history, unless it declares a start.
 *
 * <p>A rollup is rebuilt in place. To keep the old totals readable, attach a second rollup under another name and rebuild
 * that.
 */
public final class Rollup implements TransactionalProjection<Connection> {

    /** The default schema of {@code PostgresStore}. */
    private static final String SCHEMA = "fanout";

    private static final int MAX_NAME_LENGTH = 127;

    static {
        Totals.install(
                one -> one instanceof Rollup rollup ? Optional.of(new Totals(rollup::checkSchema)) : Optional.empty());
    }

    private final String name;
    private final Function<Event, Contribution> contribution;
    private final RollupTables tables;
    private final boolean namesSchema;

    private Rollup(String name, Function<Event, Contribution> contribution, @Nullable SchemaName schema) {
        this.name = name;
        this.contribution = contribution;
        this.tables = new RollupTables(name, new Statements(schema == null ? new SchemaName(SCHEMA) : schema));
        this.namesSchema = schema != null;
    }

    /**
     * Creates a rollup in the schema {@code fanout}. If the store has another, the start is refused until you call {@link #schema}.
     *
     * @param name the name under which its rows are stored, 1 to 127 characters; if the contribution function changes,
     *     use a new name or rebuild
     * @param contribution returns an entity's contribution as of an event, and must depend only on that event. It is
     *     not called for tombstones, which contribute nothing. An exception counts as a failure of the event
     * @return the rollup
     * @throws IllegalArgumentException if the name is empty or too long
     */
    public static Rollup named(String name, Function<Event, Contribution> contribution) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH || name.indexOf(0) >= 0) {
            throw new IllegalArgumentException("invalid rollup '" + FanoutException.oneLine(name) + "': use 1 to "
                    + MAX_NAME_LENGTH + " characters");
        }
        return new Rollup(name, Objects.requireNonNull(contribution, "contribution"), null);
    }

    /**
     * Returns a copy of this rollup that uses another schema.
     *
     * @param schema the store's schema, as passed to {@code PostgresStore.builder(..).schema(..)}
     * @return a rollup with the same name in that schema
     * @throws IllegalArgumentException if the schema is not a plain lower-case name
     */
    public Rollup schema(String schema) {
        return new Rollup(name, contribution, new SchemaName(schema));
    }

    private void checkSchema(String schema) {
        if (!namesSchema && !schema.equals(SCHEMA)) {
            throw StartRefusedException.of(
                    "the rollup '%s' would keep its totals in the schema fanout, where another service may add to them, but the store uses %s."
                            .formatted(FanoutException.oneLine(name), schema),
                    "Add .schema(\"%s\") to the rollup. If it has run before, rebuild it, and also rebuild any rollup of this name in the schema fanout"
                            .formatted(schema));
        }
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        return apply(List.of(event), tx).getFirst();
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
        Map<EntityRef, Share> stored = tables.readShares(newest.keySet(), tx);
        Changes changes = Changes.between(newest, stored);
        if (!changes.shares().isEmpty()) {
            tables.write(changes, stored, tx);
        }
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        tables.deleteAll(tx);
    }

    /**
     * Reads the total of a group of the default tenant.
     *
     * @param connection a connection to the primary or a replica; the query joins its transaction, if any
     * @param group the group's name
     * @return the total, or empty if the group has no entities
     * @throws SQLException if the query fails
     */
    public Optional<Total> total(Connection connection, String group) throws SQLException {
        return total(connection, EntityRef.DEFAULT_TENANT, group);
    }

    /**
     * Reads the total of a group.
     *
     * @param connection a connection to the primary or a replica; the query joins its transaction, if any
     * @param tenant the group's tenant
     * @param group the group's name
     * @return the total, or empty if the group has no entities
     * @throws SQLException if the query fails
     */
    public Optional<Total> total(Connection connection, String tenant, String group) throws SQLException {
        return tables.total(tenant, group, connection);
    }
}
