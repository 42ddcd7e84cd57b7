// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.Parameters;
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
        return bind(sql.call(tx, "read-catalog-state"))
                .query(row -> new Snapshot(row.getString(1), row.getString(2)))
                .getFirst();
    }

    /** Sets the parameters of {@code read-catalog-state.sql}. */
    public Parameters bind(Parameters call) throws SQLException {
        List<String> relations = new ArrayList<>();
        List<String> names = new ArrayList<>();
        columns.forEach((relation, read) -> read.forEach(name -> {
            relations.add(relation);
            names.add(name);
        }));
        return call.set("relations", columns.keySet())
                .set("unwatched", unwatched)
                .set("column_relations", relations)
                .set("column_names", names)
                .set("object_catalogs", objects.stream().map(Address::catalog).toList())
                .set("object_oids", objects.stream().map(Address::oid).toList())
                .set("lists_labels", listsLabels);
    }
}
