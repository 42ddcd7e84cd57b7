// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the trigger function and the triggers of one table. The templates in {@code sql/trigger} explain the SQL.
 *
 * <p>The function lives in the table's schema. It lets a write succeed whatever has happened to the table's columns, to
 * fanout's schema or to its owner's rights.
 *
 * @param keys the key columns of each dependency; none if any change refreshes all documents
 * @param supplementary the names of the derived keys of a table that also has declared ones
 * @param watched the columns that documents read
 * @param inheritedMarkers the markers of replaced functions whose changes this one records too
 */
public record TriggerScript(
        String definition,
        Sql sql,
        String schema,
        String table,
        boolean byRow,
        Map<String, List<Column>> keys,
        Set<String> supplementary,
        List<String> watched,
        TableColumns columns,
        List<String> inheritedMarkers) {

    /** The event type of a change that may affect any document. {@code document_changed} uses it too. */
    public static final String ALL = "all";

    /** The event type of a change whose keys the function could not read. */
    public static final String UNREADABLE = "unreadable";

    public String function() {
        return Keys.name("fanout_" + definition + "_" + table, String.join("\n", sql.schema(), definition, table));
    }

    /** Returns text that identifies the function. It survives a tool that changes line endings. */
    String marker() {
        return "version " + Keys.hash(settings() + outputSettings() + body(), 8);
    }

    public int count() {
        return byRow ? 2 : 4;
    }

    public String script() {
        return "-- Records changes for documents " + definition
                + ". To remove the triggers, drop the function with CASCADE.\n"
                + sql.fill("trigger/check-owner", Map.of("definition", definition))
                + functionScript()
                + sql.fill(
                        "trigger/create-" + level(),
                        Map.of(
                                "name",
                                function(),
                                "function",
                                signature(),
                                "table",
                                Sql.quote(schema) + "." + Sql.quote(table)));
    }

    /** Returns the statements that replace only the function. They do not lock the table. */
    public String functionScript() {
        StringBuilder header = new StringBuilder();
        Stream.concat(Stream.of(marker()), inheritedMarkers.stream())
                .distinct()
                .forEach(marker -> header.append("-- ").append(marker).append('\n'));
        recorded().forEach(key -> header.append(key.comment()));
        return sql.fill(
                "trigger/function",
                Map.of(
                        "function",
                        signature(),
                        "settings",
                        settings() + outputSettings(),
                        "quote",
                        "$" + function() + "$",
                        "header",
                        header.toString(),
                        "body",
                        body()));
    }

    /** Returns the script that a release without derived lookups needs for the same definition. */
    TriggerScript withoutSupplementary() {
        Map<String, List<Column>> required = new TreeMap<>(keys);
        required.keySet().removeAll(supplementary);
        return new TriggerScript(
                definition, sql, schema, table, byRow, required, Set.of(), watched, columns, inheritedMarkers);
    }

    List<RecordedKey> recorded() {
        return keys.entrySet().stream()
                .map(key -> new RecordedKey(
                        key.getKey(), TableColumns.names(key.getValue()), compared(columns, key.getValue())))
                .toList();
    }

    private String level() {
        return byRow ? "row" : "statement";
    }

    boolean printsTime() {
        return keys.values().stream()
                .flatMap(List::stream)
                .anyMatch(column -> column.category().equals("D"));
    }

    /** A plan is kept for the session, so one that a bulk statement made must not compile code for every later row. */
    private String settings() {
        return "set search_path = pg_catalog, pg_temp set jit = off"
                + (printsTime() ? " set timezone = 'UTC' set datestyle = 'ISO'" : "");
    }

    /** Keeps a writer's settings from making a key ambiguous. Each costs time per call. */
    private String outputSettings() {
        return keys.values().stream().flatMap(List::stream).anyMatch(columns::textDependsOnSession)
                ? " set extra_float_digits = 1 set intervalstyle = 'postgres' set bytea_output = 'hex'"
                        + (printsTime() ? "" : " set timezone = 'UTC' set datestyle = 'ISO'")
                : "";
    }

    /** Returns the SQL for the key and the compared values of each row that the templates name. */
    private Map<String, String> expressions(TableColumns readable, List<Column> key) {
        Map<String, String> expressions = new HashMap<>();
        Map.of("", "t", "old_", byRow ? "old" : "o", "new_", byRow ? "new" : "n")
                .forEach((prefix, row) -> {
                    expressions.put(prefix + "key", readable.key(row, key));
                    expressions.put(
                            prefix + "values", "row(" + TableColumns.fields(row, compared(readable, key)) + ")");
                });
        return expressions;
    }

    private List<String> compared(TableColumns readable, List<Column> key) {
        return Stream.concat(watched.stream(), key.stream().map(Column::name))
                .flatMap(name -> readable.stored(name).stream())
                .distinct()
                .toList();
    }

    /** Returns the function with its schema, as in SQL. */
    public String signature() {
        return Sql.quote(schema) + "." + function() + "()";
    }

    /** Reads a key once, but records it under each of its names, as the triggers that are already installed do. */
    private String body() {
        Map<List<Column>, String> variables = new LinkedHashMap<>();
        StringBuilder record = new StringBuilder();
        keys.forEach((name, key) -> {
            String variable = variables.computeIfAbsent(key, _ -> "v_keys" + (variables.size() + 1));
            record.append(record(variable + " <> '{}'", "'" + name + "'", variable));
        });
        record.append(record("v_type is not null", "v_type", "'{}'"));
        return sql.fill(
                "trigger/body",
                Map.of(
                        "variables", join(variables.values(), " ", variable -> variable + " text[];"),
                        "reads", join(variables.entrySet(), "\n", each -> read(each.getKey(), each.getValue())),
                        "unchanged", join(variables.values(), " and ", variable -> variable + "[1] is null"),
                        "record", record.toString().stripTrailing()));
    }

    private String record(String condition, String name, String values) {
        return sql.fill(
                "trigger/record",
                Map.of("condition", condition, "definition", definition, "name", name, "keys", values));
    }

    private String read(List<Column> key, String variable) {
        Map<String, String> values = expressions(columns, key);
        values.put("keys", variable);
        // The refresh for ALL deletes without confirmation, so truncating a settings table could empty the stores.
        values.put("truncated", keys.containsValue(List.of()) ? UNREADABLE : ALL);
        values.put("changed", changed(compared(columns, key), values));
        values.put("compare", sql.fill("trigger/compare-" + level(), values).stripTrailing());
        values.put("old_query", allKeysLiteral(key, "fanout_old"));
        values.put("new_query", allKeysLiteral(key, "fanout_new"));
        return sql.fill("trigger/read", values).stripTrailing();
    }

    /** Returns the statement that compares old and new rows, in the cheapest way that the server's version has. */
    private String changed(List<String> compared, Map<String, String> expressions) {
        String before = byRow ? "old" : "o";
        String after = byRow ? "new" : "n";
        Map<String, String> values = new HashMap<>(expressions);
        values.put("numbered", "row_number() over () as fanout_row" + join(compared, "", c -> ", t." + Sql.quote(c)));
        String byValue = sql.fill("trigger/changed-" + level(), values).stripTrailing();
        values.put("old_values", columns.rowWithoutSharedValues(before, after, compared));
        values.put("new_values", columns.rowWithoutSharedValues(after, before, compared));
        String byPointer = sql.fill("trigger/changed-" + level(), values).stripTrailing();
        return sql.fill("trigger/by-version", Map.of("by_pointer", byPointer, "by_value", byValue))
                .stripTrailing();
    }

    private String allKeysLiteral(List<Column> key, String transitionTable) {
        String query = sql.fill(
                "trigger/all-keys",
                Map.of("key", columns.key("t", key), "rows", byRow ? "(select ($1).*)" : transitionTable));
        return "E'" + query.strip().replace("\\", "\\\\").replace("'", "''") + "'";
    }

    private static <T> String join(Collection<T> all, String separator, Function<T, String> text) {
        return all.stream().map(text).collect(Collectors.joining(separator));
    }
}
