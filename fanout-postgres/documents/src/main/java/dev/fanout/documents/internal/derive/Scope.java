// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One use of a query level, with its FROM items and joins. A view or CTE that is named twice has two scopes. */
final class Scope {

    private static final int MAX_SCOPES = 2000;

    // Values of PostgreSQL's RTEKind.
    private static final int RELATION = 0;
    private static final int SUBQUERY = 1;
    private static final int CTE = 6;

    // Values of PostgreSQL's SubLinkType.
    static final int EXISTS_LINK = 0;
    static final int ANY_LINK = 2;
    static final int SCALAR_LINK = 4;
    static final int ARRAY_LINK = 6;

    /** A WHERE or ON clause with the FROM items below it. WHERE acts as an inner join that has only a left side. */
    static final class Join {
        final List<QueryTree> conditions;
        final Set<Integer> left;
        final Set<Integer> right;
        private boolean preservesLeft;
        private boolean preservesRight;

        private Join(QueryTree node) {
            conditions = node.nodes("quals");
            left = items(node.nodes(node.is("FROMEXPR") ? "fromlist" : "larg"));
            right = items(node.nodes("rarg"));
            String type = List.of("inner", "left", "full", "right").get(node.number("jointype"));
            preservesLeft = type.equals("left") || type.equals("full");
            preservesRight = type.equals("right") || type.equals("full");
        }

        boolean contains(int item) {
            return left.contains(item) || right.contains(item);
        }

        /** Returns whether the item's rows survive without a match. */
        boolean preserves(int item) {
            return left.contains(item) ? preservesLeft : preservesRight;
        }

        private boolean extendsWithNulls(int item) {
            return (left.contains(item) && preservesRight) || (right.contains(item) && preservesLeft);
        }
    }

    final QueryTree query;
    final boolean recursive;

    /** WHERE first, and each join before those below it. */
    final List<Join> joins = new ArrayList<>();

    /** The FROM items, or the arms of a set operation, by their position in the range table. */
    final Map<Integer, Scope> subqueries = new TreeMap<>();

    final Map<Integer, TableUse> tables = new TreeMap<>();

    /** The subqueries in expressions, by their SUBLINK node. */
    final Map<QueryTree, Scope> links = new LinkedHashMap<>();

    private final @Nullable Scope outer;

    private Scope(QueryTree query, @Nullable Scope outer, boolean recursive) {
        this.query = query;
        this.outer = outer;
        this.recursive = recursive;
        joins.add(new Join(query.node("jointree")));
        query.node("jointree").find("JOINEXPR").forEach(join -> joins.add(new Join(join)));
    }

    /** Returns all scopes of a view, the outermost first. */
    static List<Scope> expand(Catalog catalog, long view) {
        List<Scope> all = new ArrayList<>(List.of(new Scope(catalog.tree(view), null, false)));
        for (int i = 0; i < all.size(); i++) {
            if (i == MAX_SCOPES) {
                throw new UnsupportedQueryException("the query expands to more than " + MAX_SCOPES + " subqueries");
            }
            Scope scope = all.get(i);
            items(List.of(scope.query)).forEach(item -> scope.addItem(catalog, item));
            scope.query
                    .find("SUBLINK")
                    .forEach(link -> scope.links.put(link, new Scope(link.node("subselect"), scope, false)));
            all.addAll(scope.subqueries.values());
            all.addAll(scope.links.values());
        }
        return all;
    }

    private static Set<Integer> items(List<QueryTree> nodes) {
        return nodes.stream()
                .flatMap(node -> node.find("RANGETBLREF").stream())
                .map(item -> item.number("rtindex"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void addItem(Catalog catalog, int item) {
        QueryTree entry = entry(item);
        int kind = entry.number("rtekind");
        if (kind == RELATION && entry.text("relkind").equals("v")) {
            subqueries.put(item, new Scope(catalog.tree(entry.oid("relid")), null, false));
        } else if (kind == RELATION) {
            tables.put(
                    item,
                    new TableUse(
                            catalog.table(entry.oid("relid")),
                            entry.node("eref").name("aliasname"),
                            !entry.flag("inh"),
                            entry.has("tablesample")));
        } else if (kind == SUBQUERY) {
            subqueries.put(item, new Scope(entry.node("subquery"), this, false));
        } else if (kind == CTE && !entry.flag("self_reference")) {
            Scope owner = up(entry.number("ctelevelsup"));
            QueryTree cte = owner.query.nodes("cteList").stream()
                    .filter(each -> each.text("ctename").equals(entry.text("ctename")))
                    .findFirst()
                    .orElseThrow();
            subqueries.put(item, new Scope(cte.node("ctequery"), owner, cte.flag("cterecursive")));
        }
    }

    Scope up(int levels) {
        return levels == 0 ? this : Objects.requireNonNull(outer).up(levels - 1);
    }

    QueryTree entry(int item) {
        return query.nodes("rtable").get(item - 1);
    }

    QueryTree target(int column) {
        return query.nodes("targetList").get(column - 1);
    }

    Expression output(int column) {
        return new Expression(this, target(column).node("expr"));
    }

    Join where() {
        return joins.getFirst();
    }

    boolean isSetOperation() {
        return query.has("setOperations");
    }

    Scope link(QueryTree node) {
        return Objects.requireNonNull(links.get(node));
    }

    /** Returns the subquery of the IN whose output a PARAM node stands for. */
    Scope linkOfParameter(QueryTree parameter) {
        // A nested IN comes later than the one that contains it.
        return link(links.keySet().stream()
                .filter(link -> link.find("PARAM").contains(parameter))
                .reduce((first, second) -> second)
                .orElseThrow());
    }

    /** Returns the table uses of this scope and of those below it. */
    List<TableUse> uses() {
        List<TableUse> uses = new ArrayList<>(tables.values());
        subqueries.values().forEach(scope -> uses.addAll(scope.uses()));
        links.values().forEach(scope -> uses.addAll(scope.uses()));
        return uses;
    }

    boolean isNullable(int item) {
        return query.has("groupingSets") || joins.stream().anyMatch(join -> join.extendsWithNulls(item));
    }

    /** Makes the joins below a clause inner, as far as it rejects an item's null rows. Returns whether any changed. */
    boolean rejectNulls(Join clause, int item) {
        boolean changed = false;
        for (Join join : joins.subList(joins.indexOf(clause) + 1, joins.size())) {
            changed |= join.extendsWithNulls(item);
            join.preservesRight &= !join.left.contains(item);
            join.preservesLeft &= !join.right.contains(item);
        }
        return changed;
    }
}
