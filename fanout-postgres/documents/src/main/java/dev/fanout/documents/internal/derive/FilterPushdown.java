// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the table scans to which a strict filter on an expression can move without changing the result. */
final class FilterPushdown {

    /**
     * The place of a filter.
     *
     * @param clause the clause that holds it, or null for the comparison of an IN, which filters only that subquery
     * @param certain whether every row must pass the filter, unlike in a branch of an OR
     * @param substitute whether the filter also moves to identical columns
     */
    record Site(Scope scope, Scope.@Nullable Join clause, boolean certain, boolean substitute) {

        Site uncertain() {
            return new Site(scope, clause, false, substitute);
        }

        Site inside(Scope subquery) {
            return new Site(subquery, subquery.where(), certain, substitute);
        }
    }

    private final Catalog catalog;
    private final Conversions conversions;
    private final Functions functions;
    private final Equalities equalities;
    private final Set<BindingRule> broken;
    private int reducedJoins;

    FilterPushdown(Catalog catalog, Conversions conversions, Functions functions, Set<BindingRule> broken) {
        this.catalog = catalog;
        this.conversions = conversions;
        this.functions = functions;
        this.equalities = new Equalities(catalog);
        this.broken = broken;
    }

    /** Counts how often a filter has made an outer join inner, after which more filters can move. */
    int reducedJoins() {
        return reducedJoins;
    }

    /** Returns the expression as a term of each use that the filter reaches. */
    List<Term> push(Expression expression, Site site) {
        Expression value = expression.resolved();
        QueryTree node = value.node();
        Expression.Variable variable = value.variable();
        if (variable != null) {
            return cast(variable(value, variable, site), node.oid("vartype"));
        }
        if (value.is("PARAM") && site.clause() == null) {
            return output(site.inside(value.scope().linkOfParameter(node)), node.number("paramid"));
        }
        if (value.is("COALESCEEXPR") && equalities.mergesJoinKey(value)) {
            return grouped(
                    value.children("args").stream()
                            .flatMap(side -> push(side, site.uncertain()).stream())
                            .toList(),
                    node.oid("coalescecollid"));
        }
        Functions.Call call = functions.call(value);
        if (call == null) {
            return List.of();
        }
        List<List<Term>> operands =
                call.operands().stream().map(operand -> push(operand, site)).toList();
        return byUse(operands).stream()
                .flatMap(terms -> Stream.ofNullable(call.builder().build(terms)))
                .toList();
    }

    /** Pushes a filter that some element of an array must pass. */
    List<Term> pushToElements(Expression array, Site site) {
        if (array.is("ARRAYCOERCEEXPR") && functions.castsElements(array)) {
            return cast(
                    pushToElements(array.child("arg"), site),
                    catalog.type(array.node().oid("resulttype")).element());
        }
        return push(array, site).stream()
                .flatMap(term -> Stream.ofNullable(functions.elements(term)))
                .toList();
    }

    /** Returns one term from each list, for every use that all lists reach. */
    static List<List<Term>> byUse(List<List<Term>> lists) {
        return lists.getFirst().stream()
                .map(Term::use)
                .distinct()
                .map(use -> lists.stream()
                        .flatMap(terms -> terms.stream()
                                .filter(term -> term.use().equals(use))
                                .limit(1))
                        .toList())
                .filter(terms -> terms.size() == lists.size())
                .toList();
    }

    private List<Term> variable(Expression value, Expression.Variable variable, Site site) {
        Scope.Join clause = site.clause();
        if (clause == null || !variable.scope().equals(site.scope()) || !clause.contains(variable.item())) {
            return new ArrayList<>();
        }
        if (clause.preserves(variable.item()) && !broken.contains(BindingRule.OUTER_JOIN)) {
            return new ArrayList<>();
        }
        if (site.certain() && site.scope().rejectNulls(clause, variable.item())) {
            reducedJoins++;
        }
        List<Term> terms = new ArrayList<>(item(value, site));
        if (site.substitute()) {
            equalities.substitutes(site.scope(), variable).stream()
                    .filter(other -> Objects.requireNonNull(other.variable()).function() == null)
                    .forEach(other -> terms.addAll(item(other, site.uncertain())));
        }
        return terms;
    }

    private List<Term> item(Expression column, Site site) {
        Expression.Variable variable = Objects.requireNonNull(column.variable());
        TableUse use = variable.table();
        if (use != null) {
            return List.of(Term.column(
                    use, variable.column(), catalog.type(column.node().oid("vartype"))));
        }
        Scope subquery = variable.subquery();
        if (subquery != null) {
            return output(site.inside(subquery), variable.column());
        }
        Expression function = variable.function();
        return function == null ? List.of() : push(function, site);
    }

    /** Pushes a filter on an output column into the site's scope. */
    List<Term> output(Site site, int column) {
        Scope scope = site.scope();
        String barrier = barrier(scope, column);
        if (barrier != null) {
            scope.uses().forEach(use -> use.explain("it is read by " + barrier));
            return List.of();
        }
        Expression output = scope.output(column);
        if (scope.isSetOperation()) {
            List<Term> terms = cast(
                    scope.subqueries.values().stream()
                            .flatMap(arm -> output(site.inside(arm), column).stream())
                            .toList(),
                    output.node().oid("vartype"));
            boolean merges = scope.query.find("SETOPERATIONSTMT").stream().anyMatch(each -> each.has("groupClauses"));
            return merges ? grouped(terms, collation(output)) : terms;
        }
        Constant constant = functions.constant(output);
        if (constant != null) {
            return scope.uses().stream()
                    .map(use -> Term.constant(use, constant.sql(), constant.type()))
                    .toList();
        }
        List<Term> terms = push(output, site);
        // An output without an aggregate is a function of the group's keys, but may tell equal keys apart.
        if (scope.query.has("groupClause") && !isKey(scope, column, scope.query.nodes("groupClause"))) {
            terms = terms.stream().filter(term -> hasExactKeys(scope, term)).toList();
        }
        boolean merges =
                Stream.of("groupClause", "distinctClause", "windowClause").anyMatch(scope.query::has);
        return merges ? grouped(terms, collation(output)) : terms;
    }

    /** Names the clause that makes an output row depend on rows with other values in the column. */
    private @Nullable String barrier(Scope scope, int column) {
        QueryTree query = scope.query;
        if (scope.recursive && !broken.contains(BindingRule.RECURSION)) {
            return "a recursive query";
        }
        if ((query.has("limitCount") || query.has("limitOffset")) && !broken.contains(BindingRule.LIMIT)) {
            return "a query whose LIMIT or OFFSET spans several documents";
        }
        if (query.has("groupingSets")) {
            return "a query with ROLLUP, CUBE or GROUPING SETS";
        }
        if (query.flag("hasDistinctOn")
                && !isKey(scope, column, query.nodes("distinctClause"))
                && !broken.contains(BindingRule.DISTINCT_ON)) {
            return "a query whose DISTINCT ON lacks the joined column";
        }
        boolean partitioned = query.nodes("windowClause").stream()
                .allMatch(window -> isKey(scope, column, window.nodes("partitionClause")));
        return partitioned || broken.contains(BindingRule.WINDOW)
                ? null
                : "a window function whose PARTITION BY lacks the joined column";
    }

    private static boolean isKey(Scope scope, int column, List<QueryTree> keys) {
        int reference = scope.target(column).number("ressortgroupref");
        return keys.stream().anyMatch(key -> key.number("tleSortGroupRef") == reference);
    }

    private boolean hasExactKeys(Scope scope, Term term) {
        boolean deterministic =
                scope.query.find("COLLATEEXPR").stream().allMatch(each -> catalog.isDeterministic(each.oid("collOid")));

        return deterministic
                && (term.isColumn()
                        || term.columns().stream()
                                .map(term.use().table::column)
                                .allMatch(column -> isExact(
                                        Term.column(term.use(), column.number(), catalog.type(column.type())),
                                        column.collation())));
    }

    /** Marks the terms for which only the grouping's own comparison keeps or drops whole groups. */
    private List<Term> grouped(List<Term> terms, long collation) {
        return terms.stream()
                .filter(term -> term.groupedBy() == null || term.groupedBy() == collation)
                .map(term -> isExact(term, collation) ? term : term.grouped(collation))
                .toList();
    }

    private boolean isExact(Term term, long collation) {
        if (!catalog.isDeterministic(collation)) {
            return false;
        }
        if (term.type().hasExactEquality()) {
            return true;
        }
        Table table = term.use().table;
        return term.isColumn()
                && (table.uniqueKeyWithin(term.columns()).isPresent()
                        || (term.type().is("numeric", "bpchar")
                                && table.column(term.columns().getFirst()).sized()));
    }

    /** Each node type has its own name for the collation of its result. */
    private static long collation(Expression value) {
        return Stream.of("varcollid", "collOid", "funccollid", "opcollid", "resultcollid", "coalescecollid")
                .mapToLong(value.node()::oid)
                .max()
                .orElseThrow();
    }

    private List<Term> cast(List<Term> terms, long type) {
        return terms.stream()
                .flatMap(term -> Stream.ofNullable(conversions.cast(term, catalog.type(type))))
                .toList();
    }
}
