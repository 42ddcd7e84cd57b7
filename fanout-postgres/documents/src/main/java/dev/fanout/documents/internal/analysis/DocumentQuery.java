// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The rows of the documents.
 *
 * @param from a FROM item without an alias
 */
public record DocumentQuery(String from, List<Column> id, boolean hasTenant, boolean hasDocument) {

    /** No engine accepts a larger payload, so such a document is not sent to the JVM. */
    public static final int MAX_BYTES = 20_000_000;

    /**
     * Returns a query of id, tenant, size and document for {@link #loadArguments}. One id has a query of its own, whose
     * plan the server can keep. For an array it plans the view at every call, which costs more than loading a row.
     */
    public String load(int ids) {
        String comparison = ids == 1 ? "%s = (%s)[1]" : "%s = any (%s)";
        List<String> conditions = new ArrayList<>();
        id.forEach(column -> conditions.add(comparison.formatted(qualified(column), parameter(column))));
        if (id.size() > 1) {
            conditions.add("(" + String.join(", ", columns()) + ") in (select * from unnest(" + parameters() + "))");
        }
        // OFFSET keeps the planner from computing the document once for each use.
        return "select id, tenant, octet_length(document), case when octet_length(document) <= " + MAX_BYTES
                + " then document end from (select " + Keys.expression(columns()) + " as id, "
                + (hasTenant ? "d.tenant" : "null") + "::text as tenant, "
                + (hasDocument ? "d.document::jsonb" : "null") + "::text as document from " + from + " d where "
                + String.join(" and ", conditions) + " offset 0) loaded";
    }

    public Object[] loadArguments(Collection<String> ids) {
        List<Object> arguments = new ArrayList<>(Keys.columns(ids, id.size()));
        if (id.size() > 1) {
            arguments.addAll(List.copyOf(arguments));
        }
        return arguments.toArray();
    }

    /** Returns a query that takes an array per column, and prints the ids as {@link #load} does. */
    public String normalize() {
        String names = id.stream().map(column -> Sql.quote(column.name())).collect(Collectors.joining(", "));
        return "select " + Keys.expression(columns()) + " from unnest(" + parameters() + ") d (" + names + ")";
    }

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

    private List<String> columns() {
        return id.stream().map(DocumentQuery::qualified).toList();
    }

    private String parameters() {
        return id.stream().map(DocumentQuery::parameter).collect(Collectors.joining(", "));
    }

    private static String qualified(Column column) {
        return "d." + Sql.quote(column.name());
    }

    private static String parameter(Column column) {
        return "?::" + column.type() + "[]";
    }
}
