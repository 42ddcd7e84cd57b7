// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.FanoutException;
import dev.fanout.internal.audit.AuditedTable;
import dev.fanout.internal.audit.ContentDiff;
import dev.fanout.postgres.QueryShape.Column;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Matches the fields of one expected content with the compared columns. An absent field means NULL, and a field without a column
 * is not compared. If both occur, a name is probably wrong, and the mapping does not fit.
 */
final class ColumnMapping {

    private static final int MAX_NAMES = 20;

    private final QueryShape shape;
    private final String expected;

    /** Null for a document, or if the content is no JSON object. */
    private final @Nullable Map<?, ?> fields;

    ColumnMapping(QueryShape shape, String expected) {
        this.shape = shape;
        this.expected = expected;
        this.fields = !shape.hasDocument() && ContentDiff.value(expected) instanceof Map<?, ?> object ? object : null;
    }

    /** Returns the paths at which a row's content differs by value. */
    List<String> differences(@Nullable String actual) {
        if (actual == null) {
            return List.of("$");
        }
        if (fields == null || !(ContentDiff.value(actual) instanceof Map<?, ?> row)) {
            return ContentDiff.fields(expected, actual);
        }
        Map<String, @Nullable Object> left = new HashMap<>();
        Map<String, @Nullable Object> right = new HashMap<>();
        boolean anyAbsent = false;
        for (Column column : shape.content()) {
            String name = column.name();
            anyAbsent |= !fields.containsKey(name);
            if (!shape.all().type(column).isSame(fields.get(name), row.get(name))) {
                left.put(name, fields.get(name));
                right.put(name, row.get(name));
            }
        }
        if (anyAbsent) {
            fieldsWithoutColumn().forEach(name -> left.put(name, null));
        }
        return ContentDiff.fieldsOfValues(left, right);
    }

    private List<String> columnsWithoutField() {
        return shape.hasDocument()
                ? List.of()
                : shape.content().stream()
                        .map(Column::name)
                        .filter(name -> fields == null || !fields.containsKey(name))
                        .toList();
    }

    private List<String> fieldsWithoutColumn() {
        return fields == null
                ? List.of()
                : fields.entrySet().stream()
                        .filter(field -> field.getValue() != null)
                        .map(field -> field.getKey().toString())
                        .filter(name -> !shape.all().types().containsKey(name)
                                && shape.key().stream()
                                        .noneMatch(key -> key.name().equals(name)))
                        .sorted()
                        .toList();
    }

    /** Refuses content whose names do not match the columns. */
    void requireFit(AuditQuery query) {
        if (!columnsWithoutField().isEmpty()
                && (fields == null || !fieldsWithoutColumn().isEmpty())) {
            throw misfit(query);
        }
    }

    /** Refuses to write NULL over a value only because the content does not mention its column. */
    void requireFieldsFor(AuditQuery query, @Nullable String actual) {
        if (!filledColumnsWithoutField(actual).isEmpty()) {
            throw misfit(query);
        }
    }

    /** Returns the compared columns that have a value in a row, but no field in the expected content. */
    List<String> filledColumnsWithoutField(@Nullable String actual) {
        return actual != null && ContentDiff.value(actual) instanceof Map<?, ?> row
                ? columnsWithoutField().stream()
                        .filter(name -> row.get(name) != null)
                        .toList()
                : List.of();
    }

    private AuditedTable.Refusal misfit(AuditQuery query) {
        List<String> unmatched = fieldsWithoutColumn();
        return QueryShape.refusal(
                query,
                "the expected content has no field for the columns " + names(columnsWithoutField())
                        + (unmatched.isEmpty() ? "" : ", and its fields " + names(unmatched) + " have no column")
                        + "; return one field per column, with the column's name and also for null, from AuditQuery.store(event -> ..) or from the audit's source, or correct columns(..)");
    }

    static String names(List<String> names) {
        return names.stream()
                .limit(MAX_NAMES)
                .map(FanoutException::oneLine)
                .toList()
                .toString();
    }
}
