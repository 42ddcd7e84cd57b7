// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The columns of a watched table, as a trigger can read them. A trigger cannot read a virtual generated column, so it
 * compares the base columns and computes a virtual key itself.
 */
public record TableColumns(List<Column> all, Map<String, Virtual> virtual) {

    /** The {@code typcategory} of booleans, dates, enums, network addresses, numbers and intervals. */
    private static final String SMALL_CATEGORIES = "BDEINT";

    /** A virtual generated column's expression, and the columns that it reads. */
    public record Virtual(String expression, List<String> bases) {}

    public static TableColumns read(Sql sql, Connection tx, long relation, List<Column> all) throws SQLException {
        Map<String, Virtual> virtual = new HashMap<>();
        sql.rows(
                        tx,
                        "trigger/read-virtual-columns",
                        row -> Map.entry(row.getString(1), new Virtual(row.getString(2), Sql.strings(row, "bases"))),
                        relation)
                .forEach(column -> virtual.put(column.getKey(), column.getValue()));
        return new TableColumns(all, virtual);
    }

    /** Returns those of the named columns that exist. */
    List<Column> find(Collection<String> names) {
        return names.stream()
                .flatMap(name -> all.stream().filter(column -> column.name().equals(name)))
                .toList();
    }

    boolean exist(Collection<String> names) {
        return find(names).size() == names.size();
    }

    /** Returns the stored columns that determine a column's value. */
    List<String> stored(String name) {
        Virtual column = virtual.get(name);
        return column == null ? List.of(name) : column.bases();
    }

    /** Returns the SQL for a row's key as text. All rows share the key that has no columns. */
    String key(String row, List<Column> key) {
        return key.isEmpty()
                ? "'*'::text"
                : Keys.expression(
                        key.stream().map(column -> value(row, column.name())).toList());
    }

    private String value(String row, String name) {
        Virtual column = virtual.get(name);
        return column == null
                ? row + "." + Sql.quote(name)
                : "(select " + column.expression() + " from (select " + fields(row, column.bases()) + ") b)";
    }

    /** Returns whether a writer's settings can affect a key column's text, or the value of a virtual one. */
    boolean textDependsOnSession(Column key) {
        return key.textDependsOnSession() || find(stored(key.name())).stream().anyMatch(Column::textDependsOnSession);
    }

    /**
     * Returns the SQL for a row's values, with null for each that is the same TOAST value in the other row. A comparison then
     * does not read it. TOAST values are immutable, and an update keeps those of unchanged columns. Needs PostgreSQL 17.
     */
    String rowWithoutSharedValues(String row, String other, List<String> names) {
        String unlessShared = "case when (pg_column_toast_chunk_id(%1$s.%3$s) = pg_column_toast_chunk_id(%2$s.%3$s))"
                + " is not true then %1$s.%3$s end";
        return names.stream()
                .map(name -> (isSmall(name) ? "%1$s.%3$s" : unlessShared).formatted(row, other, Sql.quote(name)))
                .collect(Collectors.joining(", ", "row(", ")"));
    }

    private boolean isSmall(String name) {
        return find(List.of(name)).stream().allMatch(column -> SMALL_CATEGORIES.contains(column.category()));
    }

    static String fields(String row, List<String> names) {
        return names.stream().map(name -> row + "." + Sql.quote(name)).collect(Collectors.joining(", "));
    }

    static List<String> names(List<Column> columns) {
        return columns.stream().map(Column::name).toList();
    }
}
