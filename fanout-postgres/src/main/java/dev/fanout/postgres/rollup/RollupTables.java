// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.rollup.Contribution.Member;
import dev.fanout.postgres.rollup.internal.Changes;
import dev.fanout.postgres.rollup.internal.Changes.Difference;
import dev.fanout.postgres.rollup.internal.Changes.Group;
import dev.fanout.postgres.rollup.internal.Share;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and writes the rows of one rollup. A batch of any size takes one round trip to read and one to write. */
record RollupTables(String rollup, Statements statements) {

    /** The results of the statements that {@link #prepare} puts first. */
    private static final int OPENING_RESULTS = 2;

    /** Reads the stored shares. Entities without one are omitted. */
    Map<EntityRef, Share> readShares(Collection<EntityRef> requested, Connection tx) throws SQLException {
        List<EntityRef> entities = List.copyOf(requested);
        try (NamedStatement read = prepare(tx, "rollup/read-members")) {
            read.add(texts(entities, EntityRef::tenant))
                    .add(texts(entities, EntityRef::type))
                    .add(texts(entities, EntityRef::id))
                    .add(rollup);
            MultiResults members = read.results().skip(OPENING_RESULTS);
            return members.toMap(row -> entities.get(row.getInt(1) - 1), row -> new Share(row.getLong(2), member(row)));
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
        try (NamedStatement call =
                prepare(tx, "rollup/replace-members", "rollup/add-to-parts", "rollup/assert-members")) {
            call.setTexts("tenants", entities, EntityRef::tenant)
                    .setTexts("types", entities, EntityRef::type)
                    .setTexts("ids", entities, EntityRef::id)
                    .setLongs("versions", shares, Share::version)
                    .setLongs(
                            "read_versions",
                            entities,
                            entity -> stored.getOrDefault(entity, Share.NONE).version())
                    .setTexts("groups", shares, Share::group)
                    .setTexts("amounts", shares, Share::amount)
                    .set("rollup", rollup)
                    .setTexts("tenants", groups, Group::tenant)
                    .setTexts("groups", groups, Group::name)
                    .setLongs("entities", differences, Difference::entities)
                    .setTexts(
                            "amounts",
                            differences,
                            difference -> difference.amount().toPlainString())
                    .set("rollup", rollup)
                    .add(texts(entities, EntityRef::tenant))
                    .add(texts(entities, EntityRef::type))
                    .add(texts(entities, EntityRef::id))
                    .add(rollup);
            call.execute();
        }
    }

    Optional<Total> total(String tenant, String group, Connection tx) throws SQLException {
        try (NamedStatement read = prepare(tx, "rollup/read-total")) {
            read.add(rollup).add(tenant).add(group);
            MultiResults total = read.results().skip(OPENING_RESULTS);
            return total.first(
                    row -> new Total(row.getLong(1), row.getBigDecimal(2), row.getBigDecimal(3), row.getBigDecimal(4)));
        }
    }

    void deleteAll(Connection tx) throws SQLException {
        try (NamedStatement empty = prepare(tx, "rollup/empty-members", "rollup/empty-parts")) {
            empty.add(rollup).add(rollup);
            empty.execute();
        }
    }

    /** Plans the statements by index, then restores the settings: the application may go on using the transaction. */
    private NamedStatement prepare(Connection tx, String... names) throws SQLException {
        List<String> all = new ArrayList<>(List.of("rollup/save-planner-settings", "jdbc/plan-by-index"));
        all.addAll(List.of(names));
        all.add("rollup/restore-planner-settings");
        return statements.prepare(tx, all.toArray(String[]::new));
    }

    private static <V> @Nullable String[] texts(List<V> values, Function<V, @Nullable String> text) {
        return values.stream().map(text).toArray(String[]::new);
    }
}
