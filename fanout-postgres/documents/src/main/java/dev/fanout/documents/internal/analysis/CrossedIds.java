// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.derive.Derivation;
import dev.fanout.documents.internal.derive.Lookup;
import dev.fanout.documents.internal.derive.LookupDeriver;
import dev.fanout.documents.internal.derive.QueryTree;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Proposes lookups for an id whose parts come from several tables, as with one document per product and language.
 *
 * <p>The lookups are derived for the product's part alone, and combine it with every language. The language table gets none
 * and must refresh all documents, because no lookup can find an id after both of its rows were deleted.
 */
record CrossedIds(Sql sql, Connection tx, Relation view, List<Column> id) {

    /** The table column that an id column copies. */
    private record Origin(Column part, long table, String name, String column, long size) {}

    /** Returns the declarations for a table, or none if a change to it must refresh all documents. */
    List<Definition.Table> lookups(Read table) throws SQLException {
        List<Origin> origins = new ArrayList<>();
        List<Column> columns = new CatalogReader(sql, tx).columns(view);
        for (Column part : id) {
            origins.addAll(origin(part, view.oid(), columns.indexOf(part) + 1));
        }
        origins.sort(Comparator.comparingLong(Origin::size).thenComparingInt(origin -> -id.indexOf(origin.part())));
        List<Column> main = new ArrayList<>(id);
        List<Origin> crossed = new ArrayList<>();
        // Sets the smallest tables aside until the rest of the id can be derived.
        for (Origin smallest : origins) {
            origins.stream()
                    .filter(origin -> origin.table() == smallest.table() && main.remove(origin.part()))
                    .forEach(crossed::add);
            if (main.isEmpty() || smallest.table() == table.oid()) {
                break;
            }
            Derivation derivation = LookupDeriver.derive(
                    sql, tx, view.oid(), main.stream().map(Column::name).toList());
            if (!derivation.lookups().isEmpty()) {
                boolean bound = derivation.unbound().stream().noneMatch(use -> use.table() == table.oid());
                return derivation.lookups().stream()
                        .filter(lookup -> bound && lookup.table() == table.oid())
                        .map(lookup ->
                                new Definition.Table(table.name(), lookup.keyColumns(), query(lookup, main, crossed)))
                        .toList();
            }
        }
        return List.of();
    }

    private List<Origin> origin(Column part, long relation, int column) throws SQLException {
        List<QueryTree> trees = new CatalogReader(sql, tx).tree(Long.toString(relation));
        if (column > 0 && !trees.isEmpty()) {
            QueryTree target = trees.getFirst().nodes("targetList").get(column - 1);
            return origin(part, Long.parseLong(target.text("resorigtbl")), target.number("resorigcol"));
        }
        return sql.rows(
                tx,
                "read-column-origin",
                row -> new Origin(part, relation, row.getString(1), row.getString(2), row.getLong(3)),
                relation,
                column);
    }

    private String query(Lookup lookup, List<Column> main, List<Origin> crossed) {
        String derived = lookup.query();
        String keys = derived == null
                ? main.stream()
                        .map(part -> "?::" + part.type() + "[]")
                        .collect(Collectors.joining(", ", "unnest(", ")"))
                : "(" + derived.replaceAll("\\s*\\n\\s*", " ") + ")";
        List<String> tables = crossed.stream().map(Origin::name).distinct().toList();
        List<String> parts = new ArrayList<>(
                id.stream().map(part -> "k.c" + main.indexOf(part)).toList());
        crossed.forEach(origin -> parts.set(id.indexOf(origin.part()), origin.name() + "." + origin.column()));
        return "select " + String.join(", ", parts) + " from " + keys + " k ("
                + CatalogReader.aliases(main.size(), "c%s") + "), " + String.join(", ", tables);
    }
}
