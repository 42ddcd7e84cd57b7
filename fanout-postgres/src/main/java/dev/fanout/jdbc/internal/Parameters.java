// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import dev.fanout.internal.store.Lease;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Binds parameters: {@code add} binds the next {@code ?}, and {@code set} binds every occurrence of a {@code :name}.
 *
 * <p>The statements of a chain are bound one after another, and each has its own names. Within a statement, the order
 * of the names is free.
 */
public sealed class Parameters permits NamedStatement {

    final PreparedStatement statement;

    /** For each parameter, the JDBC indexes of all names of its statement. Empty if the statement was not loaded here. */
    private final List<Map<String, List<Integer>>> scopes;

    private int bound;

    /** The number of leading results that {@link #results} passes over. */
    int skipped;

    Parameters(PreparedStatement statement, List<Map<String, List<Integer>>> scopes) {
        this.statement = statement;
        this.scopes = scopes;
    }

    public static Parameters of(PreparedStatement statement) {
        return new Parameters(statement, List.of());
    }

    public Parameters add(int value) throws SQLException {
        statement.setInt(next(), value);
        return this;
    }

    public Parameters add(long value) throws SQLException {
        statement.setLong(next(), value);
        return this;
    }

    public Parameters add(boolean value) throws SQLException {
        statement.setBoolean(next(), value);
        return this;
    }

    public Parameters add(@Nullable String value) throws SQLException {
        statement.setString(next(), value);
        return this;
    }

    /** Sets diagnostic text, escaped where the database's encoding cannot hold it. */
    public Parameters addCause(@Nullable String cause) throws SQLException {
        return add(escaped(cause));
    }

    public Parameters add(int[] value) throws SQLException {
        statement.setObject(next(), value);
        return this;
    }

    public Parameters add(String[] value) throws SQLException {
        statement.setObject(next(), value);
        return this;
    }

    public Parameters add(long[] value) throws SQLException {
        statement.setObject(next(), value);
        return this;
    }

    /** Binds the next parameters as {@link #bind} does. A null is bound as text. */
    public Parameters addAll(@Nullable Object... values) throws SQLException {
        for (Object value : values) {
            if (value == null) {
                statement.setString(next(), null);
            } else {
                bind(statement, next(), value);
            }
        }
        return this;
    }

    /** Binds a lease's resource, node and token, as {@code assert-lease.sql} expects them. */
    public Parameters addLease(Lease lease) throws SQLException {
        return add(lease.resource()).add(lease.node()).add(lease.token());
    }

    public Parameters set(String name, @Nullable String value) throws SQLException {
        for (int index : indexes(name)) {
            statement.setString(index, value);
        }
        return this;
    }

    /** Binds a value as {@link #bind} does. */
    public Parameters set(String name, @Nullable Object value) throws SQLException {
        for (int index : indexes(name)) {
            bind(statement, index, value);
        }
        return this;
    }

    /** Binds another value to each occurrence of a name. */
    public void setEach(String name, List<?> values) throws SQLException {
        Iterator<?> value = values.iterator();
        for (int index : indexes(name)) {
            bind(statement, index, value.next());
        }
    }

    /** Binds a value whose class determines its SQL type. A collection becomes an array whose type the server infers. */
    public static void bind(PreparedStatement statement, int index, @Nullable Object value) throws SQLException {
        if (value instanceof Collection<?> values) {
            statement.setObject(index, Quoting.array(values), Types.OTHER);
        } else {
            statement.setObject(index, value);
        }
    }

    /** Binds a value as one of the {@link Types}. */
    public Parameters set(String name, @Nullable Object value, int type) throws SQLException {
        for (int index : indexes(name)) {
            statement.setObject(index, value, type);
        }
        return this;
    }

    /** Binds an array with one element per row. */
    public <R> Parameters setTexts(String name, Collection<R> rows, Function<R, @Nullable String> column)
            throws SQLException {
        return set(name, rows.stream().map(column).toArray(String[]::new));
    }

    public <R> Parameters setLongs(String name, Collection<R> rows, ToLongFunction<R> column) throws SQLException {
        return set(name, rows.stream().mapToLong(column).toArray());
    }

    public <R> Parameters setInts(String name, Collection<R> rows, ToIntFunction<R> column) throws SQLException {
        return set(name, rows.stream().mapToInt(column).toArray());
    }

    public <R> Parameters setFlags(String name, Collection<R> rows, Predicate<R> column) throws SQLException {
        boolean[] flags = new boolean[rows.size()];
        int at = 0;
        for (R row : rows) {
            flags[at++] = column.test(row);
        }
        return set(name, flags);
    }

    /** As {@link #addCause}, by name. */
    public Parameters setCause(String name, @Nullable String cause) throws SQLException {
        return set(name, escaped(cause));
    }

    /** As {@link #setCause}, for an array whose elements may be null. */
    public <R> Parameters setCauses(String name, Collection<R> rows, Function<R, @Nullable String> column)
            throws SQLException {
        String[] causes = rows.stream().map(column).toArray(String[]::new);
        for (int i = 0; i < causes.length; i++) {
            causes[i] = escaped(causes[i]);
        }
        return set(name, causes);
    }

    /** Executes the statements, and makes the first result current. */
    public MultiResults results() throws SQLException {
        return MultiResults.of(statement).skip(skipped);
    }

    /** Executes a query, and closes its statement. */
    public <R> List<R> query(MultiResults.Reader<R> reader) throws SQLException {
        try (statement) {
            return results().all(reader);
        }
    }

    /** As {@link #query}, for the first row. */
    public <R> Optional<R> queryFirst(MultiResults.Reader<R> reader) throws SQLException {
        try (statement) {
            return results().first(reader);
        }
    }

    /** As {@link #query}, but returns only whether there is a row. */
    public boolean queryAny() throws SQLException {
        return queryFirst(_ -> true).isPresent();
    }

    /** Executes the statement, and closes it. */
    public void run() throws SQLException {
        try (statement) {
            statement.execute();
        }
    }

    private @Nullable String escaped(@Nullable String cause) throws SQLException {
        return cause == null ? null : DiagnosticTextEscaper.escape(cause, statement.getConnection());
    }

    private int next() {
        if (bound < scopes.size() && !scopes.get(bound).containsKey("?")) {
            throw new IllegalStateException("a value was added by position before all of "
                    + scopes.get(bound).keySet() + " were set");
        }
        return ++bound;
    }

    /** Returns the indexes of a name in the first statement that is not fully bound, and counts them as bound. */
    List<Integer> indexes(String name) {
        Map<String, List<Integer>> scope = bound < scopes.size() ? scopes.get(bound) : Map.of();
        List<Integer> indexes = scope.get(name);
        if (indexes == null) {
            throw new IllegalStateException(":" + name + " is not among the expected parameters " + scope.keySet());
        }
        bound += indexes.size();
        return indexes;
    }
}
