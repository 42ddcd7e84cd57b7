// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Iterates over the results of statements that were sent in one round trip. */
public final class MultiResults {

    private final PreparedStatement statement;
    private boolean rows;
    private @Nullable ResultSet current;

    private MultiResults(PreparedStatement statement, boolean rows) {
        this.statement = statement;
        this.rows = rows;
    }

    /** Executes the statements, and makes the first result current. */
    public static MultiResults of(PreparedStatement statement) throws SQLException {
        return new MultiResults(statement, statement.execute());
    }

    /** Advances by the given number of results. */
    public MultiResults skip(int count) throws SQLException {
        for (int i = 0; i < count; i++) {
            rows = statement.getMoreResults();
            current = null;
        }
        return this;
    }

    /** Returns the rows of the current result. {@link #skip} or closing the statement closes them. */
    public ResultSet rows() throws SQLException {
        if (!rows) {
            throw new SQLException("a statement that should return rows returned none: its file was changed", "02000");
        }
        // JDBC allows one call of getResultSet per result.
        if (current == null) {
            current = statement.getResultSet();
        }
        return current;
    }

    /** Returns the current result, which must be a single number. */
    public long number() throws SQLException {
        try (ResultSet result = rows()) {
            result.next();
            return result.getLong(1);
        }
    }

    /** Returns how many rows the current statement changed. */
    public long count() throws SQLException {
        return statement.getUpdateCount();
    }

    /** Returns whether the current result has a row. */
    public boolean any() throws SQLException {
        try (ResultSet result = rows()) {
            return result.next();
        }
    }

    /** Returns whether the current result has a row whose first column is true. */
    public boolean isTrue() throws SQLException {
        return first(row -> row.getBoolean(1)).orElse(false);
    }

    /** Reads a row. */
    @FunctionalInterface
    public interface Reader<R> {
        R of(ResultSet row) throws SQLException;
    }

    /** Maps all rows of the current result. */
    public <R> List<R> all(Reader<R> reader) throws SQLException {
        try (ResultSet rows = rows()) {
            List<R> all = new ArrayList<>();
            while (rows.next()) {
                all.add(reader.of(rows));
            }
            return all;
        }
    }

    /** Maps the first row of the current result, which must have one. */
    public <R> R one(Reader<R> reader) throws SQLException {
        try (ResultSet row = rows()) {
            row.next();
            return reader.of(row);
        }
    }

    /** Maps the first row of the current result, if it has one. */
    public <R> Optional<R> first(Reader<R> reader) throws SQLException {
        try (ResultSet row = rows()) {
            return row.next() ? Optional.of(reader.of(row)) : Optional.empty();
        }
    }

    /** Maps each row of the current result to an entry of a mutable map. */
    public <K, V> Map<K, V> toMap(Reader<K> key, Reader<V> value) throws SQLException {
        try (ResultSet rows = rows()) {
            Map<K, V> all = new HashMap<>();
            while (rows.next()) {
                all.put(key.of(rows), value.of(rows));
            }
            return all;
        }
    }
}
