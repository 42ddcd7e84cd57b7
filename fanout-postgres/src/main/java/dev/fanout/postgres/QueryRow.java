// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import static dev.fanout.postgres.QueryShape.join;

import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and writes the columns of one row of an audited table, as text. */
record QueryRow(QueryShape shape, List<String> key) {

    /**
     * The state of a row.
     *
     * @param location changes with each write to a table, also within a transaction
     */
    record Snapshot(@Nullable String content, @Nullable String location, Map<Column, @Nullable String> values) {

        static final Snapshot ABSENT = new Snapshot(null, null, new HashMap<>());

        boolean exists() {
            return location != null;
        }

        /** Returns those of the columns that have another value in the other snapshot. */
        List<Column> changed(Collection<Column> columns, Snapshot other) {
            return columns.stream()
                    .filter(column -> !Objects.equals(values.get(column), other.values.get(column)))
                    .toList();
        }
    }

    Snapshot read(Connection tx) throws SQLException {
        List<Column> columns = shape.all().writable().stream()
                .filter(column -> !shape.key().contains(column))
                .toList();
        List<Object> arguments = new ArrayList<>();
        List<List<@Nullable String>> rows = QueryReader.select(
                tx,
                "select " + shape.contentText() + ", " + (shape.stored() ? "d.ctid::text" : "''")
                        + (columns.isEmpty() ? "" : ", ") + join(columns, column -> column.qualified() + "::text")
                        + " from " + shape.from() + " d where " + matches(arguments),
                arguments);
        if (rows.size() != 1) {
            return Snapshot.ABSENT;
        }
        return new Snapshot(
                rows.getFirst().get(0),
                rows.getFirst().get(1),
                values(columns, rows.getFirst().subList(2, columns.size() + 2)));
    }

    /** Converts expected content into the values of the compared columns and the version column. */
    Map<Column, @Nullable String> valuesOf(Connection tx, String content, long version) throws SQLException {
        Map<Column, @Nullable String> values = new LinkedHashMap<>();
        if (shape.hasDocument()) {
            values.put(shape.content().getFirst(), content);
        } else {
            String sql = "select " + join(shape.content(), this::converted) + " from jsonb_to_record(?::jsonb) d ("
                    + join(
                            shape.content(),
                            column -> column.quoted() + " " + (isBinary(column) ? "text" : column.type()))
                    + ")";
            values.putAll(values(
                    shape.content(),
                    QueryReader.select(tx, sql, List.of(content)).getFirst()));
        }
        if (shape.version() != null) {
            values.putIfAbsent(shape.version(), Long.toString(version));
        }
        values.keySet().retainAll(shape.all().writable());
        shape.key().forEach(values::remove);
        return values;
    }

    /** JSON libraries write bytes in Base64, and PostgreSQL writes them in hexadecimal after a backslash. */
    private String converted(Column column) {
        String value = column.qualified();
        return isBinary(column)
                ? "case when ascii(" + value + ") = 92 then " + value + " else decode(" + value
                        + ", 'base64')::text end"
                : value + "::text";
    }

    private boolean isBinary(Column column) {
        ColumnType type = shape.all().type(column);
        return type.name().equals("bytea") && !type.isArray();
    }

    private static Map<Column, @Nullable String> values(List<Column> columns, List<@Nullable String> texts) {
        Map<Column, @Nullable String> values = new LinkedHashMap<>();
        for (int i = 0; i < columns.size(); i++) {
            values.put(columns.get(i), texts.get(i));
        }
        return values;
    }

    boolean update(Connection tx, Map<Column, @Nullable String> values) throws SQLException {
        List<Object> arguments = new ArrayList<>();
        String assignments = join(
                List.copyOf(values.keySet()),
                column -> column.quoted() + " = " + bind(column, values.get(column), arguments));
        return values.isEmpty()
                || run(
                        tx,
                        "update " + shape.from() + " d set " + assignments + " where " + matches(arguments),
                        arguments);
    }

    /** Yields to a row that a delivery inserts at the same time, provided that the key has a unique index. */
    boolean insert(Connection tx, Map<Column, @Nullable String> values) throws SQLException {
        Map<Column, @Nullable String> all = new LinkedHashMap<>(values);
        for (int i = 0; i < key.size(); i++) {
            all.put(shape.key().get(i), key.get(i));
        }
        List<Column> columns = List.copyOf(all.keySet());
        List<Object> arguments = new ArrayList<>();
        return run(
                tx,
                "insert into " + shape.from() + " (" + join(columns, Column::quoted)
                        + ") overriding system value values ("
                        + join(columns, column -> bind(column, all.get(column), arguments))
                        + ") on conflict do nothing",
                arguments);
    }

    boolean delete(Connection tx) throws SQLException {
        List<Object> arguments = new ArrayList<>();
        return run(tx, "delete from " + shape.from() + " d where " + matches(arguments), arguments);
    }

    private static String bind(Column column, @Nullable String value, List<Object> arguments) {
        if (value == null) {
            return "null";
        }
        arguments.add(value);
        return column.parameter();
    }

    /** Compares the text too, because different texts can be equal values, such as 1.0 and 1.00. */
    private String matches(List<Object> arguments) {
        arguments.addAll(key);
        arguments.addAll(key);
        return "(" + join(shape.key(), Column::qualified) + ", " + shape.keyTexts() + ") = ("
                + join(shape.key(), Column::parameter) + ", " + join(shape.key(), column -> "?::text") + ")";
    }

    private static boolean run(Connection tx, String sql, List<Object> arguments) throws SQLException {
        try (PreparedStatement statement = QueryReader.prepare(tx, sql, arguments)) {
            return statement.executeUpdate() > 0;
        }
    }
}
