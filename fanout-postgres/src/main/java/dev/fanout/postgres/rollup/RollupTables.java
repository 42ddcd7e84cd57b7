// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.rollup.Changes.Difference;
import dev.fanout.postgres.rollup.Changes.Group;
import dev.fanout.postgres.rollup.Contribution.Member;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and writes the rows of one rollup. A batch of any size takes one round trip to read and one to write. */
final class RollupTables {

    private final String rollup;
    private final Statements statements;

    RollupTables(String rollup, Statements statements) {
        this.rollup = rollup;
        this.statements = statements;
    }

    /** Reads the stored shares. Entities without one are omitted. */
    Map<EntityRef, Share> readShares(Collection<EntityRef> requested, Connection tx) throws SQLException {
        List<EntityRef> entities = List.copyOf(requested);
        try (PreparedStatement read = prepare(tx, "rollup/read-members")) {
            bind(read, texts(entities, EntityRef::tenant), texts(entities, EntityRef::type), ids(entities), rollup);
            Map<EntityRef, Share> stored = new HashMap<>();
            try (ResultSet rows = query(read)) {
                while (rows.next()) {
                    stored.put(entities.get(rows.getInt(1) - 1), new Share(rows.getLong(2), member(rows)));
                }
            }
            return stored;
        }
    }

    private static @Nullable Member member(ResultSet row) throws SQLException {
        String group = row.getString(3);
        return group == null ? null : new Member(group, row.getBigDecimal(4));
    }

    /** Writes the changes of a batch. {@code held} contains the stored shares that they were computed from. */
    void write(Changes changes, Map<EntityRef, Share> stored, Connection tx) throws SQLException {
        List<EntityRef> entities = List.copyOf(changes.shares().keySet());
        List<Share> shares = List.copyOf(changes.shares().values());
        List<Group> groups = List.copyOf(changes.differences().keySet());
        List<Difference> differences = List.copyOf(changes.differences().values());
        try (PreparedStatement write =
                prepare(tx, "rollup/replace-members", "rollup/add-to-parts", "rollup/assert-members")) {
            bind(
                    write,
                    texts(entities, EntityRef::tenant),
                    texts(entities, EntityRef::type),
                    ids(entities),
                    shares.stream().mapToLong(Share::version).toArray(),
                    entities.stream()
                            .mapToLong(entity ->
                                    stored.getOrDefault(entity, Share.NONE).version())
                            .toArray(),
                    texts(shares, Share::group),
                    texts(shares, Share::amount),
                    rollup,
                    rollup,
                    texts(groups, Group::tenant),
                    texts(groups, Group::name),
                    differences.stream().mapToLong(Difference::entities).toArray(),
                    texts(differences, difference -> difference.amount().toPlainString()),
                    rollup,
                    rollup,
                    texts(entities, EntityRef::tenant),
                    texts(entities, EntityRef::type),
                    ids(entities),
                    rollup);
            write.execute();
        }
    }

    Optional<Total> total(String tenant, String group, Connection tx) throws SQLException {
        try (PreparedStatement read = prepare(tx, "rollup/read-total")) {
            bind(read, rollup, tenant, group);
            try (ResultSet row = query(read)) {
                return row.next()
                        ? Optional.of(new Total(
                                row.getLong(1), row.getBigDecimal(2), row.getBigDecimal(3), row.getBigDecimal(4)))
                        : Optional.empty();
            }
        }
    }

    void deleteAll(Connection tx) throws SQLException {
        try (PreparedStatement empty = prepare(tx, "rollup/empty-members", "rollup/empty-parts")) {
            bind(empty, rollup, rollup);
            empty.execute();
        }
    }

    /** Plans the statements by index, then restores the settings: the application may go on using the transaction. */
    private PreparedStatement prepare(Connection tx, String... names) throws SQLException {
        List<String> all = new ArrayList<>(List.of("rollup/save-planner-settings", "jdbc/plan-by-index"));
        all.addAll(List.of(names));
        all.add("rollup/restore-planner-settings");
        return tx.prepareStatement(statements.chain(all.toArray(String[]::new)));
    }

    /** Skips the results of the two statements that {@link #prepare} puts first. */
    private static ResultSet query(PreparedStatement statement) throws SQLException {
        statement.execute();
        statement.getMoreResults();
        statement.getMoreResults();
        return statement.getResultSet();
    }

    private static void bind(PreparedStatement statement, Object... parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            statement.setObject(i + 1, parameters[i]);
        }
    }

    private static String[] ids(List<EntityRef> entities) {
        return texts(entities, EntityRef::id);
    }

    private static <V> @Nullable String[] texts(List<V> values, Function<V, @Nullable String> text) {
        return values.stream().map(text).toArray(String[]::new);
    }
}
