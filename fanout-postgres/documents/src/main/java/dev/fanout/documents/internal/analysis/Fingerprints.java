// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import static dev.fanout.FanoutException.oneLine;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Identifies the versions of a definition. A deploy changes both hashes; a migration changes only the fingerprint. */
public final class Fingerprints {

    /** Finds the question marks that are hashed twice. It is no exact lexer, but MUST NOT change: fingerprints are stored. */
    private static final Pattern HASHED_TOKEN = Pattern.compile(
            "(?s)\\b[eE]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'|\"[^\"]*+\"|--[^\\n]*+|/\\*.*?\\*/|(\\$\\w*\\$).*?\\1|\\?");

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
        String from = definition.view == null ? hashedText(Objects.requireNonNull(definition.query)) : source.from();
        List<String> parts = new ArrayList<>(List.of(definition.revision, from, types(source.id())));
        reads.forEach(read -> parts.add(read.name() + read.body() + read.columns()));
        new TreeMap<>(dependencies).forEach((name, dependency) -> parts.add(name + dependency.lookup()));
        return Keys.hash(String.join("\n", parts), 16);
    }

    /** Returns a query as fingerprints hash it. The text is never run. */
    static String hashedText(String query) {
        return Sql.subquery(HASHED_TOKEN
                .matcher(query)
                .replaceAll(token -> token.group().equals("?") ? "??" : Matcher.quoteReplacement(token.group())));
    }

    static String types(List<Column> columns) {
        return oneLine(columns.stream()
                .map(column -> column.name() + " " + column.type())
                .toList()
                .toString());
    }
}
