// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One way from a table's changed rows to their documents.
 *
 * @param key the columns whose old and new values the trigger records; empty if a change refreshes all documents
 * @param lookup the query as a user would declare it, or null if none is needed
 * @param indexes the {@code create index} statements that the lookup lacks
 */
public record Watch(
        Relation table, List<Column> key, @Nullable String lookup, boolean derived, List<String> indexes) {

    public boolean refreshesAll() {
        return key.isEmpty();
    }

    public boolean keyIsId() {
        return lookup == null && !refreshesAll();
    }

    /** Returns the name of the {@link Dependency}. Installed triggers rely on it. */
    public String name() {
        return Keys.name(table.name(), table.qualified() + CatalogReader.names(key) + lookup);
    }

    public List<String> keyNames() {
        return key.stream().map(Column::name).toList();
    }

    public boolean isRecordedBy(TriggerScript triggers) {
        return table.schema().equals(triggers.schema()) && table.name().equals(triggers.table());
    }

    /** Ignores the order, since the resolver can reorder a key. */
    public boolean hasKey(List<String> columns) {
        return Set.copyOf(columns).equals(Set.copyOf(keyNames()));
    }
}
