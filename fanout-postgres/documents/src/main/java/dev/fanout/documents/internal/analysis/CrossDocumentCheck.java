// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.derive.QueryTree;
import dev.fanout.documents.internal.sql.Column;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the clauses of a view that make one document depend on the rows of others. A change loads only its own documents,
 * so the others would become stale.
 *
 * <p>The check follows the id columns from the result down through views, subqueries and equality conditions. A clause
 * that compares rows with different ids is a fault. One whose rows cannot be traced to an id is a doubt. A correlated
 * subquery runs once for each outer row, so its own clauses are harmless unless it supplies the id.
 */
final class CrossDocumentCheck {

    /**
     * The names of the clauses that were found.
     *
     * @param faults those that certainly span documents
     * @param doubts those that may
     */
    record Findings(Set<String> faults, Set<String> doubts) {}

    /** A column of the FROM item with this number. */
    private record ItemColumn(Scope scope, int item, int position) {}

    /** One use of a query. */
    private static final class Scope {
        final QueryTree query;
        final @Nullable Scope outer;
        boolean correlated;

        Scope(QueryTree query, @Nullable Scope outer) {
            this.query = query;
            this.outer = outer;
        }

        Scope up(int levels) {
            return levels <= 0 || outer == null ? this : outer.up(levels - 1);
        }

        ItemColumn column(QueryTree variable) {
            return new ItemColumn(
                    up(variable.number("varlevelsup")), variable.number("varno"), variable.number("varattno"));
        }
    }

    private final CatalogReader catalog;
    private final Set<String> equalities;
    private final Findings findings = new Findings(new TreeSet<>(), new TreeSet<>());

    /** The columns that hold each id column, by its position in the view. */
    private final Map<Integer, Set<ItemColumn>> holders = new HashMap<>();

    private CrossDocumentCheck(CatalogReader catalog) throws SQLException {
        this.catalog = catalog;
        this.equalities = catalog.equalityOperators();
    }

    static Findings check(CatalogReader catalog, CatalogReader.Relation view, List<Column> id) throws SQLException {
        CrossDocumentCheck check = new CrossDocumentCheck(catalog);
        List<String> names = catalog.columns(view).stream().map(Column::name).toList();
        id.forEach(column -> check.holders.put(names.indexOf(column.name()) + 1, new HashSet<>()));
        check.visitView(Long.toString(view.oid()), Integer::equals);
        return check.findings;
    }

    private void visitView(String oid, BiPredicate<Integer, Integer> returnsId) throws SQLException {
        for (QueryTree query : catalog.tree(oid)) {
            visit(new Scope(query, null), returnsId);
        }
    }

    /** {@code returnsId} tells whether an id column is at a position of the query's result. */
    private void visit(Scope scope, BiPredicate<Integer, Integer> returnsId) throws SQLException {
        QueryTree query = scope.query;
        Set<Integer> returned = new HashSet<>();
        holders.forEach((id, columns) -> {
            for (QueryTree target : query.nodes("targetList")) {
                if (returnsId.test(id, target.number("resno"))) {
                    returned.add(id);
                    target.find("VAR").forEach(variable -> columns.add(scope.column(variable)));
                }
            }
            spread(scope, columns);
        });
        List<ItemColumn> outer = new ArrayList<>();
        collectOuter(query, scope, 0, outer);
        scope.correlated = !outer.isEmpty();
        if (!scope.correlated) {
            (returned.isEmpty() ? findings.doubts() : findings.faults()).addAll(clauses(scope, returned, returnsId));
        } else if (holders.values().stream().noneMatch(columns -> outer.stream().anyMatch(columns::contains))
                && !returned.isEmpty()) {
            findings.doubts().addAll(clauses(scope, returned, returnsId));
        }
        visitItems(scope, returnsId);
        for (QueryTree link : query.find("SUBLINK")) {
            for (QueryTree subquery : link.nodes("subselect")) {
                visit(new Scope(subquery, scope), (id, position) -> comparesId(scope, link, id, position));
            }
        }
    }

    private void visitItems(Scope scope, BiPredicate<Integer, Integer> returnsId) throws SQLException {
        List<QueryTree> items = scope.query.nodes("rtable");
        for (int i = 0; i < items.size(); i++) {
            QueryTree item = items.get(i);
            int number = i + 1;
            BiPredicate<Integer, Integer> holdsId =
                    scope.query.nodes("setOperations").isEmpty()
                            ? (id, position) -> holds(id, new ItemColumn(scope, number, position))
                            : returnsId;
            if (!item.nodes("tablesample").isEmpty()) {
                findings.faults().add("TABLESAMPLE");
            }
            for (QueryTree subquery : item.nodes("subquery")) {
                visit(new Scope(subquery, scope), holdsId);
            }
            // Before PostgreSQL 16, a view lists itself too, outside its FROM clause.
            if (item.text("relkind").equals("v") && item.flag("inFromCl")) {
                visitView(item.text("relid"), holdsId);
            }
            Scope owner = scope.up(item.number("ctelevelsup"));
            for (QueryTree common : owner.query.nodes("cteList")) {
                if (common.text("ctename").equals(item.text("ctename")) && !item.flag("self_reference")) {
                    visit(new Scope(common.nodes("ctequery").getFirst(), owner), holdsId);
                }
            }
        }
    }

    /** Adds the columns that a join or a condition equates with the given ones. */
    private void spread(Scope scope, Set<ItemColumn> columns) {
        List<List<ItemColumn>> groups = new ArrayList<>();
        for (QueryTree conditions : scope.query.nodes("jointree")) {
            for (QueryTree operation : conditions.find("OPEXPR")) {
                if (equalities.contains(operation.text("opno"))) {
                    groups.add(operation.nodes("args").stream()
                            .map(CrossDocumentCheck::withoutCasts)
                            .filter(argument -> argument.is("VAR"))
                            .map(scope::column)
                            .toList());
                }
            }
        }
        List<QueryTree> items = scope.query.nodes("rtable");
        for (int i = 0; i < items.size(); i++) {
            List<QueryTree> aliases = new ArrayList<>(items.get(i).nodes("joinaliasvars"));
            aliases.addAll(items.get(i).nodes("groupexprs"));
            for (int position = 0; position < aliases.size(); position++) {
                List<ItemColumn> group = new ArrayList<>(List.of(new ItemColumn(scope, i + 1, position + 1)));
                aliases.get(position).find("VAR").forEach(variable -> group.add(scope.column(variable)));
                groups.add(group);
            }
        }
        for (boolean grown = true; grown; ) {
            grown = false;
            for (List<ItemColumn> group : groups) {
                grown |= group.stream().anyMatch(columns::contains) && columns.addAll(group);
            }
        }
    }

    /** Collects what a query takes from the queries around it. {@code node} lies {@code depth} subqueries below it. */
    private static void collectOuter(QueryTree node, Scope scope, int depth, List<ItemColumn> found) {
        int levels = node.number("varlevelsup") - depth;
        if (node.is("VAR") && levels > 0) {
            found.add(new ItemColumn(scope.up(levels), node.number("varno"), node.number("varattno")));
        }
        int commonLevels = node.number("ctelevelsup") - depth;
        if (commonLevels > 0 && scope.up(commonLevels).correlated) {
            found.add(new ItemColumn(scope.up(commonLevels), 0, 0));
        }
        node.children().forEach(child -> collectOuter(child, scope, depth + (child.is("QUERY") ? 1 : 0), found));
    }

    /** Returns the clauses of one query that compare rows with different ids. */
    private List<String> clauses(Scope scope, Set<Integer> ids, BiPredicate<Integer, Integer> returnsId) {
        QueryTree query = scope.query;
        List<String> clauses = new ArrayList<>();
        if (query.nodes("limitCount").stream()
                .anyMatch(count -> !withoutCasts(count).flag("constisnull"))) {
            clauses.add("LIMIT or FETCH");
        }
        if (query.nodes("limitOffset").stream()
                .anyMatch(offset -> !withoutCasts(offset).text("constvalue").matches("<>|\\d+ \\[( 0)+ ]"))) {
            clauses.add("OFFSET");
        }
        BiPredicate<List<QueryTree>, Integer> includes = (keys, id) -> query.nodes("targetList").stream()
                .filter(target -> keys.stream()
                        .anyMatch(key -> key.number("tleSortGroupRef") == target.number("ressortgroupref")))
                .anyMatch(target -> returnsId.test(id, target.number("resno"))
                        || isId(scope, target.nodes("expr").getFirst(), id));
        for (QueryTree window : query.nodes("windowClause")) {
            if (ids.isEmpty() || !ids.stream().allMatch(id -> includes.test(window.nodes("partitionClause"), id))) {
                clauses.add("a window function that is not partitioned by the id");
            }
        }
        if (query.flag("hasDistinctOn")
                && (ids.isEmpty() || !ids.stream().allMatch(id -> includes.test(query.nodes("distinctClause"), id)))) {
            clauses.add("DISTINCT ON without the id");
        }
        return clauses;
    }

    /** Returns whether a condition such as {@code id in (select ..)} compares an id with a column of its subquery. */
    private boolean comparesId(Scope scope, QueryTree link, int id, int position) {
        return link.nodes("testexpr").stream()
                .flatMap(test -> test.find("OPEXPR").stream())
                .anyMatch(operation -> isId(scope, operation.nodes("args").getFirst(), id)
                        && operation.find("PARAM").stream().anyMatch(column -> column.number("paramid") == position));
    }

    private boolean isId(Scope scope, QueryTree expression, int id) {
        QueryTree plain = withoutCasts(expression);
        return plain.is("VAR") && holds(id, scope.column(plain));
    }

    private boolean holds(int id, ItemColumn column) {
        return holders.getOrDefault(id, Set.of()).contains(column);
    }

    private static QueryTree withoutCasts(QueryTree expression) {
        boolean cast = expression.is("RELABELTYPE")
                || expression.is("COERCEVIAIO")
                || (expression.is("FUNCEXPR") && expression.text("funcformat").matches("[12]"));
        return cast ? withoutCasts(expression.children().getFirst()) : expression;
    }
}
