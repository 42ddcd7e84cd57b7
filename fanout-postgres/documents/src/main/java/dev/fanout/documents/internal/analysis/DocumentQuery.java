// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.QueryText;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of the documents.
 *
 * @param from a FROM item without an alias
 * @param document the expression for the JSON of the row {@code d}
 * @param keyed a copy that loads a computed id through its key, if there is one
 */
public record DocumentQuery(
        String from,
        List<Column> id,
        boolean hasTenant,
        String document,
        @Nullable KeyedQuery keyed) {

    /** These templates do not name fanout's schema. */
    private static final Sql TEMPLATES = new Sql("");

    /** Returns a query of the ids whose rows meet a condition, in the order of their columns. */
    public String ids(String condition) {
        return TEMPLATES.fill(
                "select-ids",
                Map.of(
                        "id",
                        Keys.expression(columns()),
                        "columns",
                        String.join(", ", columns()),
                        "from",
                        from,
                        "condition",
                        QueryText.withoutParameters(condition)));
    }

    /** Returns a query of one id that occurs twice among the first rows. */
    public String duplicate() {
        return TEMPLATES.fill("find-duplicate-id", Map.of("id", Keys.expression(columns()), "from", from));
    }

    /** Returns the id's columns, qualified with the alias {@code d}. */
    public List<String> columns() {
        return id.stream().map(column -> "d." + Sql.quote(column.name())).toList();
    }
}
