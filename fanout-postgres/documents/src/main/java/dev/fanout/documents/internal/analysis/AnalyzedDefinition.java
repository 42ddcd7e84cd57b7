// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.Status;
import dev.fanout.documents.internal.capture.TriggerScript;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * A definition that was checked against the catalogs, and the SQL that follows from it.
 *
 * @param source the view or query
 * @param dependencies the ways from a change to its documents, by the name of a watch or an event child
 * @param fingerprint changes with anything that can change the documents or the dependencies
 * @param scope the database objects that the definition uses
 * @param snapshot the state of those objects during the analysis
 */
public record AnalyzedDefinition(
        DocumentQuery source,
        Map<String, Dependency> dependencies,
        List<Watch> watches,
        List<TriggerScript> triggers,
        String fingerprint,
        List<Status.Problem> warnings,
        CatalogScope scope,
        CatalogScope.Snapshot snapshot) {

    /**
     * Returns the union of all lookups with this one's table and key. A declared and a derived lookup usually find the same
     * documents, which two refreshes would load twice.
     */
    public Dependency unitedLookups(Dependency dependency) {
        return watches.stream()
                .filter(watch -> watch.name().equals(dependency.name()))
                .limit(1)
                .flatMap(own -> watches.stream()
                        .filter(other -> other.lookup() != null
                                && other.table().equals(own.table())
                                && other.keyNames().equals(own.keyNames())))
                .sorted(Comparator.comparing(Watch::derived))
                .map(watch -> Objects.requireNonNull(dependencies.get(watch.name())))
                .reduce(Dependency::union)
                .orElse(dependency);
    }

    /** Returns the columns whose change makes the trigger record a watch's key. */
    public List<String> columns(Watch watch) {
        Set<String> columns = new TreeSet<>(watch.keyNames());
        triggers.stream().filter(watch::isRecordedBy).forEach(table -> columns.addAll(table.watched()));
        return List.copyOf(columns);
    }
}
