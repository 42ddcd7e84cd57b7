// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Collects a definition's {@link CatalogScope}. Used once. */
final class ScopeCollector {

    private static final Pattern LISTS_LABELS = Pattern.compile("(?i)\\benum_(range|first|last)\\b");

    private final Definition definition;
    private final CatalogReader catalog;
    private final Map<String, Set<String>> columns = new TreeMap<>();
    private final Set<String> unwatched = new TreeSet<>();

    ScopeCollector(Definition definition, CatalogReader catalog) {
        this.definition = definition;
        this.catalog = catalog;
    }

    /** {@code opaque} means that a loader or a function may read any column. */
    CatalogScope collect(
            List<Read> reads, List<CatalogScope.Address> objects, List<TriggerScript> triggers, boolean opaque)
            throws SQLException {
        for (Read read : reads) {
            Optional<Relation> relation = read.isRelation() ? catalog.relation(read.oid()) : Optional.empty();
            if (relation.isPresent()) {
                add(relation.get().qualified(), read.holdsRows() ? read.columns() : List.of());
                if (opaque && read.holdsRows() && triggers.isEmpty()) {
                    addColumns(relation.get().qualified(), catalog.columns(relation.get()));
                }
            }
        }
        for (TriggerScript table : triggers) {
            String name = Sql.quote(table.schema()) + "." + Sql.quote(table.table());
            add(name, table.watched());
            table.keys().values().forEach(key -> addColumns(name, key));
        }
        for (String name : definition.unwatched) {
            Optional<Relation> relation = catalog.relation(name);
            if (relation.isPresent()) {
                unwatched.add(relation.get().qualified());
                addColumns(relation.get().qualified(), opaque ? catalog.columns(relation.get()) : List.of());
            }
        }
        boolean listsLabels =
                LISTS_LABELS.matcher(Objects.toString(definition.query, "")).find()
                        || reads.stream().map(Read::body).anyMatch(LISTS_LABELS.asPredicate());
        return new CatalogScope(columns, unwatched, objects, listsLabels);
    }

    private void addColumns(String relation, List<Column> read) {
        add(relation, read.stream().map(Column::name).toList());
    }

    private void add(String relation, Collection<String> names) {
        columns.computeIfAbsent(relation, _ -> new TreeSet<>()).addAll(names);
    }
}
