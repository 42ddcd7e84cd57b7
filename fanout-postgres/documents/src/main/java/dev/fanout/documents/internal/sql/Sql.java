// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import dev.fanout.jdbc.internal.QueryText;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Loads this module's statements and runs SQL. A collection is bound as an array whose type the server infers. */
public final class Sql {

    /** Matches a string, a quoted name, a comment or up to two question marks. */
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)\\b[eE]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'|\"[^\"]*+\"|--[^\\n]*+|/\\*.*?\\*/|(\\$\\w*\\$).*?\\1|\\?\\??");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(\\w+)}");

    private static final Pattern INCLUDE = Pattern.compile("\\$\\{include:([a-z/-]+)}");

    /** Also matches a placeholder, and a {@code :name} that is no part of a cast or a slice. */
    private static final Pattern TOKEN_OR_NAME = Pattern.compile(TOKEN + "|\\$\\{\\w+}|(?<![\\w:\\])\"]):[a-z]\\w*");

    private record Loaded(String text, List<String> parameters) {}

    private final String schema;
    private final Map<String, Loaded> statements = new ConcurrentHashMap<>();

    /** Maps the current row. */
    @FunctionalInterface
    public interface Row<R> {
        R read(ResultSet row) throws SQLException;
    }

    public Sql(String schema) {
        this.schema = quote(schema);
    }

    /** Returns fanout's schema as a quoted name. */
    public String schema() {
        return schema;
    }

    public String get(String name) {
        return statements.computeIfAbsent(name, this::load).text();
    }

    /** Starts a call of a statement that has named parameters. */
    public NamedCall call(String name) {
        return new NamedCall(
                this, name, statements.computeIfAbsent(name, this::load).parameters());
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
    private Loaded load(String name) {
        List<String> parameters = new ArrayList<>();
        String whole =
                INCLUDE.matcher(file(name)).replaceAll(include -> Matcher.quoteReplacement(file(include.group(1))));
        String text = TOKEN_OR_NAME.matcher(whole).replaceAll(token -> {
            boolean named = token.group().startsWith(":");
            if (named || token.group().startsWith("${")) {
                parameters.add(token.group());
            }
            return named ? "?" : Matcher.quoteReplacement(token.group());
        });
        return new Loaded(text, parameters);
    }

    private String file(String name) {
        try (InputStream in = Objects.requireNonNull(
                Sql.class.getResourceAsStream("/dev/fanout/documents/sql/" + name + ".sql"), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .replaceAll("(?m)^--.*\\R", "")
                    .replace("${schema}", schema);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <R> List<R> query(Connection tx, String sql, Row<R> mapper, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            bind(statement, parameters);
            return read(statement.executeQuery(), mapper);
        }
    }

    /** Runs several statements together, and returns the rows of the second. */
    public static <R> List<R> queryAfterCommand(Connection tx, String sql, Row<R> mapper, Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            bind(statement, parameters);
            statement.setFetchSize(0);
            statement.execute();
            statement.getMoreResults();
            return read(statement.getResultSet(), mapper);
        }
    }

    private static <R> List<R> read(ResultSet rows, Row<R> mapper) throws SQLException {
        try (rows) {
            List<R> result = new ArrayList<>();
            while (rows.next()) {
                result.add(mapper.read(rows));
            }
            return result;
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

    public static void bind(PreparedStatement statement, @Nullable Object... parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            if (parameters[i] instanceof Collection<?> values) {
                statement.setObject(i + 1, array(values), Types.OTHER);
            } else {
                statement.setObject(i + 1, parameters[i]);
            }
        }
    }

    /** Returns the text of an array. */
    public static String array(Collection<?> values) {
        StringBuilder literal = new StringBuilder("{");
        for (Object value : values) {
            literal.append(literal.length() == 1 ? "\"" : ",\"")
                    .append(value.toString().replace("\\", "\\\\").replace("\"", "\\\""))
                    .append('"');
        }
        return literal.append('}').toString();
    }

    public static List<String> strings(ResultSet row, String column) throws SQLException {
        return List.of((String[]) row.getArray(column).getArray());
    }

    public static String quote(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** Returns a query in parentheses, without a final semicolon. The line break ends a final comment. */
    public static String subquery(String query) {
        return "(" + QueryText.trim(query) + "\n)";
    }

    /** Replaces the driver's parameters with the server's: {@code $1}, {@code $2} and so on. */
    public static String withNumberedParameters(String sql) {
        AtomicInteger count = new AtomicInteger();
        return TOKEN.matcher(sql)
                .replaceAll(token -> Matcher.quoteReplacement(
                        token.group().equals("?") ? "$" + count.incrementAndGet() : token.group()));
    }

    /** Doubles the question marks of operators, which the driver would take for parameters. */
    public static String withoutParameters(String sql) {
        return TOKEN.matcher(sql)
                .replaceAll(token -> token.group().startsWith("?")
                        ? token.group().repeat(2)
                        : Matcher.quoteReplacement(token.group()));
    }
}
