// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private static final Pattern PARAMETER = Pattern.compile("\\?\\??|:(?<![\\w:\\])\"]:)[a-z]\\w*");

    public static NamedSql parse(String sql) {
        List<String> parameters = new ArrayList<>();
        String text = QueryText.replace(sql, PARAMETER, found -> {
            if (found.equals("??")) {
                return found;
            }
            parameters.add(found.replace(":", ""));
            return "?";
        });
        return new NamedSql(text, List.copyOf(parameters));
    }

    /**
     * Puts SQL with positional parameters in the place of <code>${name}</code>, without searching it for names. Bind them
     * with {@link Parameters#setEach}.
     */
    public NamedSql fill(String name, String sql, int count) {
        String placeholder = "${" + name + "}";
        List<String> all = new ArrayList<>(parameters);
        int earlier =
                parse(text.substring(0, text.indexOf(placeholder))).parameters().size();
        all.addAll(earlier, Collections.nCopies(count, name));
        return new NamedSql(text.replace(placeholder, sql), all);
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
