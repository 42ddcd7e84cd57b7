// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.derive.FilterPushdown.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the ways in which a scope's conditions tie unbound table uses to bound ones. */
final class ConditionReader {

    /** Omits {@code <>}, which nearly all rows satisfy, and pattern matching, which fails on a malformed pattern. */
    private static final Set<String> OPERATORS =
            Set.of("=", "<", "<=", ">", ">=", "&&", "@>", "<@", "<<", "<<=", ">>", ">>=", "?", "?|", "?&", "^@");

    /** Every row of the use that matters satisfies one of the edges. */
    record Binding(TableUse use, List<Edge.ToUse> edges) {

        double cost() {
            return edges.stream().mapToDouble(Edge.ToUse::cost).sum();
        }
    }

    /** A condition on one term, with a comparison for each place that the other operand can come from. */
    private record Match(TableUse use, List<Comparison> choices, Expression.@Nullable Variable source) {

        List<TableUse> sources() {
            return choices.stream().map(choice -> choice.source().use()).toList();
        }

        boolean sharesRowWith(Match other) {
            return use.equals(other.use)
                    && sources().equals(other.sources())
                    && Stream.concat(choices.stream(), other.choices.stream())
                            .noneMatch(choice -> choice.source().loose());
        }
    }

    /** Collects conditions that all hold. */
    private record Conjunction(List<Match> matches, List<Binding> disjunctions) {

        Conjunction() {
            this(new ArrayList<>(), new ArrayList<>());
        }
    }

    private final Catalog catalog;
    private final FilterPushdown pushdown;
    private final ValueTracer tracer;
    private final Equalities equalities;
    private final Set<BindingRule> broken;

    ConditionReader(Catalog catalog, FilterPushdown pushdown, ValueTracer tracer, Set<BindingRule> broken) {
        this.catalog = catalog;
        this.pushdown = pushdown;
        this.tracer = tracer;
        this.equalities = new Equalities(catalog);
        this.broken = broken;
    }

    List<Binding> bindings(Scope scope) {
        Conjunction all = new Conjunction();
        for (Scope.Join join : scope.joins) {
            join.conditions.forEach(
                    condition -> read(new Expression(scope, condition), new Site(scope, join, true, false), all));
        }
        for (QueryTree node : scope.links.keySet()) {
            Expression link = new Expression(scope, node);
            if (link.isLink(Scope.ANY_LINK) && ignoresOtherRows(link)) {
                read(link.child("testexpr"), new Site(scope, null, true, false), all);
            } else if (link.isLink(Scope.ANY_LINK)) {
                scope.link(node)
                        .uses()
                        .forEach(
                                use -> use.explain(
                                        "it is read by NOT IN, or IN as a value, where a null can affect every document, unlike with EXISTS"));
            }
        }
        return bindings(all);
    }

    /** Rows that do not match can still turn the result of IN from false to null. */
    private boolean ignoresOtherRows(Expression in) {
        QueryTree query = in.scope().query;
        List<QueryTree> filters = new ArrayList<>(query.nodes("havingQual"));
        in.scope().joins.forEach(join -> filters.addAll(join.conditions));
        query.find("CASEWHEN").forEach(when -> filters.add(when.node("expr")));
        query.find("AGGREF").forEach(aggregate -> filters.addAll(aggregate.nodes("aggfilter")));
        return filters.stream().anyMatch(filter -> occursUnnegated(in.node(), filter))
                || in.child("testexpr").conjuncts().stream()
                        .allMatch(test -> test.is("OPEXPR")
                                && test.children("args").stream().allMatch(Expression::isNeverNull))
                || broken.contains(BindingRule.NULLABLE_IN);
    }

    private static boolean occursUnnegated(QueryTree node, QueryTree filter) {
        return filter.equals(node)
                || (filter.text("boolop").matches("and|or")
                        && filter.nodes("args").stream().anyMatch(each -> occursUnnegated(node, each)));
    }

    private void read(Expression condition, Site site, Conjunction into) {
        List<Expression> arguments = condition.children("args");
        if (condition.isBoolean("and")
                || (condition.isBoolean("or") && broken.contains(BindingRule.OR))
                || (condition.isBoolean("not") && broken.contains(BindingRule.NOT))) {
            arguments.forEach(each -> read(each, site, into));
        } else if (condition.isBoolean("or")) {
            anyOf(arguments, (branch, found) -> read(branch, site.uncertain(), found), into);
        } else if (condition.isLink(Scope.ANY_LINK)) {
            read(condition.child("testexpr"), site, into);
        } else if (condition.isLink(Scope.EXISTS_LINK)) {
            Scope inner = condition.scope().link(condition.node());
            // An aggregate returns a row even if none passes WHERE.
            if (!inner.query.flag("hasAggs") && !inner.query.has("havingQual") && !inner.query.has("groupingSets")) {
                inner.where().conditions.forEach(each -> read(new Expression(inner, each), site, into));
            }
        } else if (condition.isTrueTest()) {
            read(condition.child("arg"), site, into);
        } else if (condition.isNotNullTest()) {
            // Binds nothing, but can make an outer join inner.
            pushdown.push(condition.child("arg"), site);
        } else if (condition.isBoolean("not")
                && arguments.getFirst().is("DISTINCTEXPR")
                && broken.contains(BindingRule.STRICT)) {
            compare(arguments.getFirst(), 0, arguments.getFirst().child("args"), false, site, into);
        } else if (isComparison(condition)) {
            for (int side = 0; side < 2; side++) {
                compare(
                        condition,
                        side,
                        arguments.get(side),
                        side == 1 && condition.is("SCALARARRAYOPEXPR"),
                        site,
                        into);
            }
        }
    }

    private boolean isComparison(Expression condition) {
        if (!condition.is("OPEXPR")
                && !(condition.is("SCALARARRAYOPEXPR") && condition.node().flag("useOr"))) {
            return false;
        }
        Catalog.Operator operator = catalog.operator(condition.node().oid("opno"));
        return operator.comparison()
                && OPERATORS.contains(operator.name())
                && condition.children("args").size() == 2;
    }

    /** Binds the uses behind one operand, or behind its elements. */
    private void compare(
            Expression condition, int side, Expression operand, boolean elements, Site site, Conjunction into) {
        Expression own = operand.resolved();
        QueryTree node = condition.node();
        Catalog.Operator operator = catalog.operator(node.oid("opno"));
        if (own.is("COALESCEEXPR") && !equalities.mergesJoinKey(own)) {
            anyOf(
                    own.children("args"),
                    (each, found) -> compare(condition, side, each, elements, site.uncertain(), found),
                    into);
            return;
        }
        if (own.is("ARRAYEXPR") && elements) {
            anyOf(
                    own.children("elements"),
                    (each, found) ->
                            compare(condition, side, each, own.node().flag("multidims"), site.uncertain(), found),
                    into);
            return;
        }
        Expression other = condition.children("args").get(1 - side);
        List<Term> terms = elements ? pushdown.pushToElements(own, site) : pushdown.push(own, site);
        List<Term> sources = tracer.trace(other, side == 0 && condition.is("SCALARARRAYOPEXPR"));
        if (isSoughtElement(own, operator, side)) {
            terms = asArrays(pushdown.push(own.child("elements"), site), own);
        } else if (isSoughtElement(other, operator, 1 - side)) {
            List<Term> values = tracer.trace(other, true);
            sources = values == null ? null : asArrays(values, other);
        }
        if (sources == null || sources.isEmpty()) {
            return;
        }
        long collation = node.oid("inputcollid");
        for (Term term : terms) {
            boolean keepsGroups = term.groupedBy() == null || (term.groupedBy() == collation && operator.equality());
            // The operators of the extension intarray fail on an array that contains null.
            boolean safe = operator.builtIn() || term.type().element() == 0;
            if (term.use().canBind() && !term.columns().isEmpty() && keepsGroups && safe) {
                List<Comparison> choices = sources.stream()
                        .map(source -> new Comparison(
                                term,
                                source,
                                operator,
                                side == 0,
                                collation,
                                equalities.isExact(node, term.type(), source.type())))
                        .toList();
                into.matches()
                        .add(new Match(term.use(), choices, other.unlabeled().variable()));
            }
        }
    }

    /** Recognizes the right side of {@code ids @> array[t.id]}. The constructor is not strict, but a null never matches. */
    private static boolean isSoughtElement(Expression operand, Catalog.Operator operator, int side) {
        return operand.is("ARRAYEXPR")
                && !operand.node().flag("multidims")
                && operand.children("elements").size() == 1
                && operator.arrays()
                && (operator.name().equals("&&") || operator.name().equals(side == 0 ? "<@" : "@>"));
    }

    private List<Term> asArrays(List<Term> elements, Expression array) {
        SqlType type = catalog.type(array.node().oid("array_typeid"));
        return elements.stream()
                .filter(term -> term.type().oid() == type.element())
                .map(term -> term.computed("array[" + term.sql() + "]", type))
                .toList();
    }

    /** Binds the uses that every branch binds. */
    private void anyOf(List<Expression> branches, BiConsumer<Expression, Conjunction> reader, Conjunction into) {
        Map<TableUse, List<Binding>> cheapest = new LinkedHashMap<>();
        for (Expression branch : branches) {
            Conjunction found = new Conjunction();
            reader.accept(branch, found);
            Set<TableUse> seen = new HashSet<>();
            for (Binding binding : bindings(found)) {
                if (seen.add(binding.use())) {
                    cheapest.computeIfAbsent(binding.use(), _ -> new ArrayList<>())
                            .add(binding);
                }
            }
        }
        cheapest.forEach((use, bindings) -> {
            if (bindings.size() == branches.size()) {
                into.disjunctions()
                        .add(new Binding(
                                use,
                                bindings.stream()
                                        .flatMap(each -> each.edges().stream())
                                        .distinct()
                                        .toList()));
            } else {
                use.explain("only some branches of an OR or COALESCE tie it to the id");
            }
        });
    }

    /** Merges the comparisons with the same row into composite keys. Returns the cheapest binding first. */
    private List<Binding> bindings(Conjunction conjunction) {
        List<Binding> bindings = new ArrayList<>(conjunction.disjunctions());
        for (Match match : conjunction.matches()) {
            List<Edge.ToUse> edges = new ArrayList<>();
            for (int i = 0; i < match.choices().size(); i++) {
                Set<Comparison> comparisons = new LinkedHashSet<>();
                for (Match other : conjunction.matches()) {
                    if (other.equals(match) || other.sharesRowWith(match)) {
                        comparisons.add(other.choices().get(i));
                    } else if (other.use().equals(match.use())) {
                        comparisons.addAll(restate(other, match));
                    }
                }
                edges.add(new Edge.ToUse(List.copyOf(comparisons)).minimal());
            }
            bindings.add(new Binding(match.use(), edges));
        }
        bindings.sort(Comparator.comparingDouble(Binding::cost));
        return bindings;
    }

    /** Moves a comparison to another match's source, as in {@code t.tenant = p.tenant and t.id = pt.tag_id}. */
    private List<Comparison> restate(Match match, Match target) {
        Expression.Variable from = match.source();
        Expression.Variable to = target.source();
        Comparison comparison = match.choices().getFirst();
        if (from == null || to == null || to.table() == null || !comparison.exact()) {
            return List.of();
        }
        return equalities.substitutes(to.scope(), from).stream()
                .filter(column -> Objects.requireNonNull(column.variable()).item() == to.item())
                .map(column -> comparison.between(
                        comparison.own(),
                        Objects.requireNonNull(tracer.trace(column, false)).getFirst()))
                .toList();
    }
}
