// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedSql;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.jdbc.internal.QueryText;
import dev.fanout.jdbc.internal.Quoting;
import dev.fanout.jdbc.internal.SqlFiles;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Loads this module's statements and runs SQL. A collection is bound as an array whose type the server infers. */
public final class Sql {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(\\w+)}");

    private static final Pattern INCLUDE = Pattern.compile("\\$\\{include:([a-z/-]+)}");

    /** Work that follows a savepoint, and may release it. */
    @FunctionalInterface
    public interface Attempt<R> {
        R run(Savepoint before) throws SQLException;
    }

    private final String schema;
    private final Map<String, NamedSql> statements = new ConcurrentHashMap<>();

    public Sql(String schema) {
        this.schema = quote(schema);
    }

    /** Returns fanout's schema as a quoted name. */
    public String schema() {
        return schema;
    }

    public String get(String name) {
        return named(name).text();
    }

    public NamedSql named(String name) {
        return statements.computeIfAbsent(name, this::load);
    }

    /** Prepares a statement whose parameters are bound by name. End the call with {@code query} or {@code run}. */
    public Parameters call(Connection tx, String name) throws SQLException {
        return NamedSql.chain(List.of(named(name))).prepare(tx);
    }

    /** Runs the query of that name with positional parameters. The static methods take SQL instead of a name. */
    public <R> List<R> rows(Connection tx, String name, MultiResults.Reader<R> mapper, @Nullable Object... parameters)
            throws SQLException {
        return query(tx, get(name), mapper, parameters);
    }

    /** As {@link #rows}, for a query that always returns a row. */
    public <R> R row(Connection tx, String name, MultiResults.Reader<R> mapper, @Nullable Object... parameters)
            throws SQLException {
        return rows(tx, name, mapper, parameters).getFirst();
    }

    public boolean isTrue(Connection tx, String name, @Nullable Object... parameters) throws SQLException {
        return row(tx, name, row -> row.getBoolean(1), parameters);
    }

    public List<String> column(Connection tx, String name, @Nullable Object... parameters) throws SQLException {
        return texts(tx, get(name), parameters);
    }

    public void execute(Connection tx, String name, @Nullable Object... parameters) throws SQLException {
        run(tx, get(name), parameters);
    }

    /** Fills a template's placeholders in one pass, so a value that looks like a placeholder stays text. */
    public String fill(String name, Map<String, String> values) {
        return PLACEHOLDER.matcher(get(name)).replaceAll(placeholder -> {
            String value = values.get(placeholder.group(1));
            if (value == null) {
                throw new IllegalArgumentException(name + ".sql needs a value for " + placeholder.group());
            }
            return Matcher.quoteReplacement(value);
        });
    }

    /** Resolves the names before any placeholder is filled, so the application's SQL is never searched for them. */
    private NamedSql load(String name) {
        return NamedSql.parse(
                INCLUDE.matcher(file(name)).replaceAll(include -> Matcher.quoteReplacement(file(include.group(1)))));
    }

    /** MUST keep blank lines and indented comments, because the markers of installed triggers hash the templates. */
    private String file(String name) {
        return SqlFiles.read(Sql.class, "/dev/fanout/documents/sql/" + name + ".sql")
                .replaceAll("(?m)^--.*\\R", "")
                .replace("${schema}", schema);
    }

    public static <R> List<R> query(
            Connection tx, String sql, MultiResults.Reader<R> mapper, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            bind(statement, parameters);
            return MultiResults.of(statement).all(mapper);
        }
    }

    /** Runs several statements together, and returns the rows of the second. */
    public static <R> List<R> queryAfterCommand(
            Connection tx, String sql, MultiResults.Reader<R> mapper, Object... parameters) throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            bind(statement, parameters);
            statement.setFetchSize(0);
            return MultiResults.of(statement).skip(1).all(mapper);
        }
    }

    public static List<String> texts(Connection tx, String sql, @Nullable Object... parameters) throws SQLException {
        return query(tx, sql, row -> row.getString(1), parameters);
    }

    public static void run(Connection tx, String sql, @Nullable Object... parameters) throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            bind(statement, parameters);
            statement.execute();
        }
    }

    /** Runs statements in which a question mark is no parameter. */
    public static void script(Connection tx, String sql) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Returns a query's plan as JSON. */
    public static String explain(Connection tx, String sql, @Nullable Object... parameters) throws SQLException {
        return texts(tx, "explain (format json) " + sql, parameters).getFirst();
    }

    /** Runs work after a savepoint. Rethrows a fatal failure. After any other, rolls back and returns the fallback. */
    public static <R> R attempt(Connection tx, Predicate<SQLException> fatal, R fallback, Attempt<R> work)
            throws SQLException {
        Savepoint before = tx.setSavepoint();
        try {
            return work.run(before);
        } catch (SQLException e) {
            if (fatal.test(e)) {
                throw e;
            }
            tx.rollback(before);
            return fallback;
        }
    }

    public static void bind(PreparedStatement statement, @Nullable Object... parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            Parameters.bind(statement, i + 1, parameters[i]);
        }
    }

    public static List<String> strings(ResultSet row, String column) throws SQLException {
        return List.of((String[]) row.getArray(column).getArray());
    }

    public static String quote(String name) {
        return Quoting.identifier(name);
    }

    /** Returns a query in parentheses, without a final semicolon. The line break ends a final comment. */
    public static String subquery(String query) {
        return "(" + QueryText.trim(query) + "\n)";
    }
}
