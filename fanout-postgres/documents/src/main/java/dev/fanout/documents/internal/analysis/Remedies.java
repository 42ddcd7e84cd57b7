// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.internal.problem.RemedyText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints additions to a definition so that they can be pasted, as Java and as Spring Boot properties. */
final class Remedies {

    private final Definition definition;
    private final List<Definition.Table> tables = new ArrayList<>();
    final List<String> refreshAllOn = new ArrayList<>();
    final List<String> unwatched = new ArrayList<>();

    Remedies(Definition definition) {
        this.definition = definition;
    }

    /** Without a lookup, a change to the table refreshes all documents. */
    Remedies watch(String table, List<Definition.Table> lookups) {
        tables.addAll(lookups);
        if (lookups.isEmpty()) {
            refreshAllOn.add(table);
        }
        return this;
    }

    /** Returns the additions as lines of a properties file. A definition with a loader has no such form. */
    List<String> properties() {
        List<String> properties = new ArrayList<>();
        for (int i = 0; i < tables.size(); i++) {
            Definition.Table table = tables.get(i);
            String prefix = "tables[" + (definition.tables.size() + i) + "].";
            properties.add(prefix + "name=" + table.name());
            properties.add(prefix + "key=" + String.join(",", table.columns()));
            if (table.lookup() != null) {
                properties.add(prefix + "lookup=" + table.lookup());
            }
        }
        if (!refreshAllOn.isEmpty()) {
            properties.add("refresh-all-on=" + list(definition.refreshAllOn, refreshAllOn));
        }
        if (!unwatched.isEmpty()) {
            properties.add("unwatched=" + list(definition.unwatched, unwatched));
        }
        String prefix = RemedyText.property("fanout.documents", definition.name);
        return definition.loader != null
                ? List.of()
                : properties.stream().map(one -> prefix + "." + escaped(one)).toList();
    }

    /** A message has only one line, so each property is in backticks. */
    @Override
    public String toString() {
        StringBuilder java = new StringBuilder();
        for (Definition.Table table : tables) {
            String key = table.columns().size() == 1 ? "%s" : "List.of(%s)";
            java.append(".table(" + literals(List.of(table.name())) + ", " + key.formatted(literals(table.columns())));
            if (table.lookup() != null) {
                java.append(", " + literals(List.of(table.lookup())));
            }
            java.append(")");
        }
        if (!refreshAllOn.isEmpty()) {
            java.append(".refreshAllOn(" + literals(refreshAllOn) + ")");
        }
        if (!unwatched.isEmpty()) {
            java.append(".unwatched(" + literals(unwatched) + ")");
        }
        return "add `" + java + "` to the definition"
                + (definition.loader != null
                        ? ""
                        : ", or in Spring Boot set `" + String.join("` `", properties()) + "`");
    }

    private static String list(List<String> declared, List<String> added) {
        return Stream.concat(declared.stream(), added.stream()).collect(Collectors.joining(","));
    }

    private static String literals(List<String> texts) {
        return texts.stream()
                .map(text -> '"' + escaped(text).replace("\"", "\\\"") + '"')
                .collect(Collectors.joining(", "));
    }

    /** Spring Boot reads a properties file as ISO 8859-1. */
    private static String escaped(String text) {
        return text.replace("\\", "\\\\")
                .chars()
                .mapToObj(c -> c < 128 ? Character.toString(c) : "\\u%04x".formatted(c))
                .collect(Collectors.joining());
    }
}
