// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The database objects that a definition uses directly. {@code read-catalog-state.sql} follows their dependencies.
 *
 * @param columns the columns that documents read, by the qualified name of each table and view
 * @param unwatched the relations that the definition declares as constant
 * @param objects the functions, operators, types and collations of the query
 * @param listsLabels whether the query can read labels of an enum that no row holds
 */
public record CatalogScope(
        Map<String, Set<String>> columns, Set<String> unwatched, List<Address> objects, boolean listsLabels) {

    /** Identifies an object as {@code pg_depend} does. */
    public record Address(long catalog, long oid) {}

    /**
     * The objects at one moment.
     *
     * @param state JSON that shows whether a migration may have changed the documents
     * @param stamp changes whenever the definition must be analyzed again
     */
    public record Snapshot(String state, String stamp) {}

    public Snapshot read(Sql sql, Connection tx) throws SQLException {
        return Sql.query(
                        tx,
                        sql.get("read-catalog-state"),
                        row -> new Snapshot(row.getString(1), row.getString(2)),
                        arguments().toArray())
                .get(0);
    }

    /** Returns the arguments of {@code read-catalog-state.sql}. */
    public List<Object> arguments() {
        List<String> relations = new ArrayList<>();
        List<String> names = new ArrayList<>();
        columns.forEach((relation, read) -> read.forEach(name -> {
            relations.add(relation);
            names.add(name);
        }));
        return List.of(
                columns.keySet(),
                unwatched,
                relations,
                names,
                objects.stream().map(Address::catalog).toList(),
                objects.stream().map(Address::oid).toList(),
                listsLabels);
    }
}
