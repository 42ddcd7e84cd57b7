// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.List;

/**
 * The rows of the documents.
 *
 * @param from a FROM item without an alias
 */
public record DocumentQuery(String from, List<Column> id, boolean hasTenant, boolean hasDocument) {

    /** Returns a query of the ids whose rows meet a condition, in the order of their columns. */
    public String ids(String condition) {
        String columns = String.join(", ", columns());
        return "select " + Keys.expression(columns()) + " as id from (select distinct " + columns + " from " + from
                + " d where (" + columns + ") is not null and (" + Sql.withoutParameters(condition)
                + "\n) order by "
                + columns + ") d";
    }

    /** Returns a query of one id that occurs twice among the first rows. */
    public String duplicate() {
        return "select id from (select " + Keys.expression(columns()) + " as id from " + from
                + " d limit 10000) d where id is not null group by id having count(*) > 1 limit 1";
    }

    /** Returns the id's columns, qualified with the alias {@code d}. */
    public List<String> columns() {
        return id.stream().map(DocumentQuery::qualified).toList();
    }

    private static String qualified(Column column) {
        return "d." + Sql.quote(column.name());
    }
}
