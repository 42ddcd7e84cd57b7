// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A row's values as text, before and after a statement. The map of a row that does not exist is empty. */
record RowChange(String table, Map<String, String> before, Map<String, String> after) {

    /** Returns the keys that a trigger records: none with a null, and none unless a key or watched column changed. */
    List<String> keys(List<String> keyColumns, Collection<String> watched) {
        if (Stream.concat(keyColumns.stream(), watched.stream()).noneMatch(this::changes)) {
            return List.of();
        }
        return Stream.of(before, after)
                .map(row -> keyColumns.stream().map(row::get).toList())
                .filter(key -> key.stream().allMatch(Objects::nonNull))
                .map(Keys::join)
                .toList();
    }

    String statement() {
        if (before.isEmpty()) {
            return "insert into " + table + " values " + values();
        }
        String where = " where row_no = " + before.get("row_no");
        if (after.isEmpty()) {
            return "delete from " + table + where;
        }
        return after.keySet().stream()
                .filter(this::changes)
                .map(column -> Sql.quote(column) + " = " + literal(after.get(column)))
                .collect(Collectors.joining(", ", "update " + table + " set ", where));
    }

    String values() {
        return after.values().stream().map(RowChange::literal).collect(Collectors.joining(", ", "(", ")"));
    }

    static String script(List<RowChange> changes) {
        return changes.stream().map(RowChange::statement).collect(Collectors.joining(";\n"));
    }

    private boolean changes(String column) {
        return !Objects.equals(before.get(column), after.get(column));
    }

    private static String literal(String value) {
        return value == null ? "null" : "'" + value.replace("'", "''") + "'";
    }
}
