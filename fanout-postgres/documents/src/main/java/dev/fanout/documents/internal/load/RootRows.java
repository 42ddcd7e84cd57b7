// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.analysis.RowPolicies;
import dev.fanout.documents.internal.analysis.Watch;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Recognizes a DELETE or TRUNCATE without the query, by reading the root tables: those in which the id is a unique key. */
record RootRows(OpenDefinition context, Connection tx) {

    /** Returns the ids that no root table has. Returns none if there is no such table, or the role cannot read one. */
    Set<String> deleted(List<Watch> watches, List<String> ids) throws SQLException {
        return Sql.attempt(tx, Failures::isTransient, Set.of(), _ -> {
            Set<String> deleted = new HashSet<>(ids);
            boolean hasRoot = false;
            for (Watch watch : watches) {
                Optional<String> query = watch.keyIsId() ? rootQuery(watch) : Optional.empty();
                if (query.isPresent()) {
                    hasRoot = true;
                    Sql.texts(
                                    tx,
                                    query.get(),
                                    Keys.columns(ids, watch.key().size()).toArray())
                            .forEach(deleted::remove);
                }
            }
            return hasRoot ? deleted : Set.of();
        });
    }

    private boolean mayHideRows(Relation table) throws SQLException {
        return context.definition().allowRowSecurity
                || !new RowPolicies(context.sql(), tx).showsAll(table.qualified(), RowPolicies.ALL);
    }

    private Optional<String> rootQuery(Watch watch) throws SQLException {
        Sql sql = context.sql();
        CatalogReader catalog = new CatalogReader(sql, tx);
        Relation relation = catalog.relation(watch.table().qualified()).orElse(null);
        if (relation == null) {
            return Optional.empty();
        }
        List<Column> columns = catalog.columns(relation);
        List<Column> key = watch.keyNames().stream()
                .flatMap(name -> CatalogReader.find(columns, name).stream())
                .toList();
        List<String> names = key.stream().map(Column::name).toList();
        List<Boolean> secured = sql.rows(tx, "is-root-table", row -> row.getBoolean(1), relation.oid(), names);
        if (secured.isEmpty() || (secured.getFirst() && mayHideRows(relation))) {
            return Optional.empty();
        }
        List<String> quoted = names.stream().map(Sql::quote).toList();
        String arrays = key.stream().map(column -> "?::" + column.type() + "[]").collect(Collectors.joining(", "));
        return Optional.of(sql.get("read-root-rows")
                .formatted(Keys.expression(quoted), relation.qualified(), String.join(", ", quoted), arrays));
    }
}
