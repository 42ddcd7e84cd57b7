// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.EntityRef;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.analysis.KeyedQuery;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the query that loads some ids.
 *
 * <p>With {@code id = any(..)}, PostgreSQL computes a joined grouped subquery in full for each batch. With a lateral join, it
 * computes a shared CTE or an unindexed join in full for each id. The planner's estimates of the rows read decide between them.
 */
record LoadStatements(DocumentQuery source, QueryShapes shapes, Sql sql, Connection tx) {

    /** Favours the lateral join, whose cost does not grow with the tables where the estimates are close. */
    private static final int TOLERANCE = 3;

    private static final Pattern COST = Pattern.compile("\"Total Cost\": ([0-9.]+)");

    /** A statement and its arguments. */
    record Bound(String text, List<Object> arguments) {}

    /** Returns a query of id, tenant and document. One id has a query of its own, whose plan the server can keep. */
    Bound load(List<String> ids) throws SQLException {
        if (ids.size() == 1 && source.keyed() != null) {
            return perId(ids);
        }
        if (ids.size() <= 1) {
            return new Bound(
                    filtered(source.from(), each(" and ", i -> column(i) + " = (" + array(i) + ")[1]")),
                    arguments(ids));
        }
        Boolean perId = shapes.isPerId(source, ids.size()).orElse(null);
        if (perId == null) {
            Savepoint before = tx.setSavepoint();
            Sql.script(tx, sql.get("estimate-rows"));
            perId = cost(perId(ids)) <= TOLERANCE * cost(perBatch(ids));
            tx.rollback(before);
            shapes.put(source, ids.size(), perId);
        }
        return perId ? perId(ids) : perBatch(ids);
    }

    /** Adds each id as this session prints it. Under a trigger's spelling alone, a deleted row would keep its document. */
    List<String> withLocalSpellings(List<String> ids) throws SQLException {
        if (source.id().stream().noneMatch(Column::textDependsOnSession)) {
            return ids;
        }
        Map<String, String> parts = Map.of(
                "id",
                Keys.expression(source.columns()),
                "arrays",
                each(", ", this::array),
                "names",
                each(", ", i -> Sql.quote(source.id().get(i).name())));
        List<String> printed =
                Sql.texts(tx, sql.fill("print-ids", parts), arguments(ids).toArray());
        return Stream.concat(ids.stream(), printed.stream()).distinct().toList();
    }

    Bound cast(List<String> ids) {
        return new Bound(sql.fill("cast-ids", Map.of("arrays", each(", ", this::array))), arguments(ids));
    }

    /** Returns a query of the first ids, or of those that follow one. */
    Bound list(@Nullable String after, int limit) {
        String columns = each(", ", this::column);
        String condition =
                after == null ? "true" : "(" + columns + ") > (" + each(", ", i -> "(" + array(i) + ")[1]") + ")";
        Map<String, String> parts = Map.of(
                "id",
                Keys.expression(source.columns()),
                "columns",
                columns,
                "from",
                source.from(),
                "condition",
                condition,
                "limit",
                Integer.toString(limit));
        return new Bound(sql.fill("list-ids", parts), after == null ? List.of() : arguments(List.of(after)));
    }

    Bound perId(List<String> ids) throws SQLException {
        String condition = each(" and ", i -> column(i) + " = fanout_ids.fanout_" + i);
        KeyedQuery keyed = source.keyed();
        String load = keyed != null && keyed.isCurrent(sql, tx)
                ? filtered(keyed.from(), condition + " and d.fanout_wanted")
                : filtered(source.from(), condition);
        Map<String, String> parts =
                Map.of("arrays", each(", ", this::array), "names", each(", ", i -> "fanout_" + i), "load", load);
        return new Bound(sql.fill("load-by-id", parts), arguments(ids));
    }

    private Bound perBatch(List<String> ids) {
        String condition = each(" and ", i -> column(i) + " = any (" + array(i) + ")");
        List<Object> arguments = arguments(ids);
        if (source.id().size() > 1) {
            condition += " and (" + each(", ", this::column) + ") in (select * from unnest(" + each(", ", this::array)
                    + "))";
            arguments.addAll(arguments(ids));
        }
        return new Bound(filtered(source.from(), condition), arguments);
    }

    private String filtered(String from, String condition) {
        return sql.fill(
                "load-by-filter",
                Map.of(
                        "id",
                        Keys.expression(source.columns()),
                        "tenant",
                        source.hasTenant() ? "d.tenant" : "'" + EntityRef.DEFAULT_TENANT + "'",
                        "document",
                        source.document(),
                        "from",
                        from,
                        "condition",
                        condition));
    }

    private double cost(Bound query) throws SQLException {
        Matcher cost =
                COST.matcher(Sql.explain(tx, query.text(), query.arguments().toArray()));
        return cost.find() ? Double.parseDouble(cost.group(1)) : Double.NaN;
    }

    private List<Object> arguments(List<String> ids) {
        return new ArrayList<>(Keys.columns(ids, source.id().size()));
    }

    private String each(String separator, IntFunction<String> part) {
        return IntStream.range(0, source.id().size()).mapToObj(part).collect(Collectors.joining(separator));
    }

    private String column(int index) {
        return source.columns().get(index);
    }

    private String array(int index) {
        return "?::" + source.id().get(index).type() + "[]";
    }
}
