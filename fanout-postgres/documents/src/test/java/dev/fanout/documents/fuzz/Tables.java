// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * Generates the rows of one query's tables, and changes to them. Each column has few values, so most joins match. Values
 * are written as PostgreSQL prints them in UTC, which is how a trigger records a key.
 */
final class Tables {

    static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f", "g");

    private static final int ROWS = 6;
    private static final Map<String, List<String>> VALUES = values();
    private static final Set<String> NOT_NULL = Set.of("id", "org");
    private static final Map<String, List<String>> PRIMARY_KEYS = Map.of(
            "a", List.of("id"),
            "b", List.of("id"),
            "c", List.of("id"),
            "d", List.of("org", "id"),
            "e", List.of("org", "id"));

    private final GeneratedQuery query;
    private final SplittableRandom random;
    private final List<String> mentionedColumns;
    private final Map<String, List<Map<String, String>>> rows = new HashMap<>();
    private int rowNumber;

    Tables(GeneratedQuery query) {
        this.query = query;
        this.random = new SplittableRandom(query.seed()).split();
        List<String> words = List.of(query.script().split("\\W+", -1));
        this.mentionedColumns = VALUES.keySet().stream()
                .filter(column -> words.contains(column) || query.script().contains('"' + column + '"'))
                .toList();
    }

    /** Returns the statements that insert the first rows. */
    String fill() {
        StringBuilder script = new StringBuilder();
        for (String table : query.tables()) {
            rows.put(table, new ArrayList<>());
            StringJoiner insert = new StringJoiner(", ", "insert into " + table + " values ", ";\n");
            while (rows.get(table).size() < ROWS) {
                RowChange change = new RowChange(table, Map.of(), newRow());
                if (apply(change)) {
                    insert.add(change.values());
                }
            }
            script.append(insert);
        }
        return script.toString();
    }

    /** Returns one to five changes. A larger batch would lead to nearly all ids, and so hide a missed one. */
    List<RowChange> nextBatch(List<String> tables) {
        List<RowChange> batch = new ArrayList<>();
        int size = pick(List.of(1, 1, 2, 2, 3, 5));
        while (batch.size() < size) {
            RowChange change = propose(pick(tables));
            if (apply(change)) {
                batch.add(change);
            }
        }
        return batch;
    }

    private RowChange propose(String table) {
        int kind = random.nextInt(6);
        if (kind == 0 || rows.get(table).isEmpty()) {
            return new RowChange(table, Map.of(), newRow());
        }
        Map<String, String> before = pick(rows.get(table));
        if (kind == 1) {
            return new RowChange(table, before, Map.of());
        }
        Map<String, String> after = new LinkedHashMap<>(before);
        do {
            randomize(after, pick(random.nextInt(10) == 0 ? List.copyOf(VALUES.keySet()) : mentionedColumns));
        } while (random.nextInt(3) == 0);
        return new RowChange(table, before, after);
    }

    /** Returns false for a change that has no effect or violates the primary key. */
    private boolean apply(RowChange change) {
        List<Map<String, String>> table = rows.get(change.table());
        List<String> key = PRIMARY_KEYS.getOrDefault(change.table(), List.of("row_no"));
        Map<String, String> after = change.after();
        boolean duplicate = table.stream()
                .filter(row -> !row.equals(change.before()))
                .anyMatch(row -> key.stream().allMatch(column -> row.get(column).equals(after.get(column))));
        if (duplicate || after.equals(change.before())) {
            return false;
        }
        table.remove(change.before());
        if (!after.isEmpty()) {
            table.add(after);
        }
        return true;
    }

    private Map<String, String> newRow() {
        Map<String, String> row = new LinkedHashMap<>();
        row.put("row_no", Integer.toString(++rowNumber));
        VALUES.keySet().forEach(column -> randomize(row, column));
        return row;
    }

    /** Keeps {@code ref} numeric in rows of the kind "number", so that a query may cast it there. */
    private void randomize(Map<String, String> row, String column) {
        row.put(column, !NOT_NULL.contains(column) && random.nextInt(6) == 0 ? null : pick(VALUES.get(column)));
        if ("none".equals(row.get("ref"))) {
            row.put("kind", "word");
        }
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Lists the columns in the order of {@code schema.sql}. */
    private static Map<String, List<String>> values() {
        Map<String, List<String>> values = new LinkedHashMap<>();
        values.put("id", numbered("%s", 8));
        values.put("org", numbered("%s", 2));
        values.put("x", numbered("%s", 7));
        values.put("y", numbered("%s", 7));
        values.put("v", numbered("%s", 99));
        values.put("Odd ?:name", numbered("%s", 7));
        values.put("amount", split("1|1.0|2|2.00|2.5|3|3.0"));
        values.put("code", split("a|A|b|B|c|a |a:%|'\",|"));
        values.put("label", split("a|A|b|B|C|A:%"));
        values.put("padded", split("a|A|b|c|a:%"));
        values.put("color", split("red|green|blue|black|white"));
        values.put("kind", split("number|number|word"));
        values.put("ref", split("1|2|3|04|5|none|none"));
        values.put("big", split("0|1|2|3|4|9223372036854775807"));
        values.put("ids", split("{}|{1}|{2,3}|{4,NULL}|{5,1,5}|{6,7}|{3}|{{2,4},{6,8}}"));
        values.put("codes", split("{}|{a}|{A,b}|{B,NULL}|{c,a:%}"));
        values.put("span", split("empty|[1,3)|[2,5)|[5,6)|[6,)"));
        values.put("at", numbered("2020-01-0%s 00:00:00+00", 5));
        values.put("day", numbered("2020-01-0%s", 5));
        values.put("meta", split("""
                {}|null|["a", "c"]|{"b": 1, "code": "a"}|{"ref": "none", "code": "B"}|\
                {"ref": 1, "number": true}|{"ref": 2, "code": "b", "number": true}"""));
        return values;
    }

    private static List<String> numbered(String format, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(format::formatted).toList();
    }

    private static List<String> split(String values) {
        return List.of(values.split("\\|", -1));
    }
}
