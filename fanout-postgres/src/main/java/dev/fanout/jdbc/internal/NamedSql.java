// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * SQL whose {@code :name} parameters have been replaced with the driver's {@code ?}.
 *
 * <p>A colon that directly follows a word, a colon or a closing bracket starts no name, so casts and slices such as
 * {@code a[low:high]} stay as they are. Write a slice without a lower bound as {@code a[: high]}.
 *
 * @param parameters in order of occurrence: a name, or {@code ?} for a positional parameter
 */
public record NamedSql(String text, List<String> parameters) {

    /**
     * Matches a string, a quoted name, a comment, a dollar quote, an escaped question mark or a parameter. The lookahead
     * lists their first characters, so that the matcher does not try every alternative at every position.
     */
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)(?=[eE'\"/$?:-])(?:\\b[eE]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'|\"[^\"]*+\"|--[^\\n]*+|/\\*.*?\\*/|(\\$\\w*\\$).*?\\1|\\?\\?"
                    + "|(\\?)|(?<![\\w:\\])\"]):([a-z]\\w*))");

    public static NamedSql parse(String sql) {
        List<String> parameters = new ArrayList<>();
        String text = TOKEN.matcher(sql).replaceAll(token -> {
            String name = token.group(3);
            if (name != null || token.group(2) != null) {
                parameters.add(name != null ? name : token.group());
            }
            return name != null ? "?" : Matcher.quoteReplacement(token.group());
        });
        return new NamedSql(text, List.copyOf(parameters));
    }

    /** Joins statements for one round trip. Parameter indexes continue across the statements. */
    public static Chain chain(List<NamedSql> statements) {
        List<Map<String, List<Integer>>> scopes = new ArrayList<>();
        for (NamedSql statement : statements) {
            Map<String, List<Integer>> scope = new HashMap<>();
            for (String parameter : statement.parameters()) {
                scopes.add(scope);
                scope.computeIfAbsent(parameter, first -> new ArrayList<>()).add(scopes.size());
            }
        }
        return new Chain(statements.stream().map(NamedSql::text).collect(Collectors.joining(";\n")), scopes);
    }

    /** Statements that are sent together. {@link Parameters} describes the scopes. */
    public record Chain(String text, List<Map<String, List<Integer>>> scopes) {

        public NamedStatement prepare(Connection connection) throws SQLException {
            return new NamedStatement(connection.prepareStatement(text), scopes);
        }
    }
}
