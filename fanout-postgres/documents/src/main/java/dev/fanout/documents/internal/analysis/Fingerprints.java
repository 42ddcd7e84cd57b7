// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import static dev.fanout.FanoutException.oneLine;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Identifies the versions of a definition. A deploy changes both hashes; a migration changes only the fingerprint. */
public final class Fingerprints {

    private Fingerprints() {}

    /** Hashes what the application declares. */
    public static String declaration(Definition definition) {
        List<String> parts = new ArrayList<>();
        definition.tables.forEach(table -> parts.add(table.name() + table.columns() + table.lookup()));
        definition.events.forEach(events -> parts.add(events.stream() + " " + events.lookup()));
        definition.refreshAllOn.forEach(table -> parts.add("all on " + table));
        parts.sort(null);
        parts.add(definition.view + " " + definition.query + definition.idColumns + definition.revision);
        return Keys.hash(String.join("\n", parts), 8);
    }

    /** MUST equal the result of earlier releases, or their nodes and ours would request refreshes in turns. It
     * therefore takes only the declared dependencies. */
    static String fingerprint(
            Definition definition, DocumentQuery source, List<Read> reads, Map<String, Dependency> dependencies) {
        List<String> parts = new ArrayList<>(List.of(definition.revision, source.from(), types(source.id())));
        reads.forEach(read -> parts.add(read.name() + read.body() + read.columns()));
        new TreeMap<>(dependencies).forEach((name, dependency) -> parts.add(name + dependency.lookup()));
        return Keys.hash(String.join("\n", parts), 16);
    }

    static String types(List<Column> columns) {
        return oneLine(columns.stream()
                .map(column -> column.name() + " " + column.type())
                .toList()
                .toString());
    }
}
