// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.derive.ConditionReader.Binding;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the graph: binds the uses that determine the id, and then one use at a time, the cheapest first. */
final class Binder {

    private final Catalog catalog;
    private final List<Scope> scopes;
    private final Scope top;
    private final FilterPushdown pushdown;
    private final ConditionReader conditions;

    Binder(Catalog catalog, Conversions conversions, long view, Set<BindingRule> broken) {
        Functions functions = new Functions(catalog, conversions);
        this.catalog = catalog;
        this.scopes = Scope.expand(catalog, view);
        this.top = scopes.getFirst();
        this.pushdown = new FilterPushdown(catalog, conversions, functions, broken);
        this.conditions = new ConditionReader(
                catalog, pushdown, new ValueTracer(catalog, conversions, functions, broken), broken);
    }

    /** Returns all uses of the view, each with its edges or its obstacle. */
    List<TableUse> bind(List<Table.Attribute> id) {
        scopes.stream().filter(scope -> scope.recursive).forEach(scope -> {
            scope.subqueries.values().stream()
                    .skip(1)
                    .flatMap(arm -> arm.uses().stream())
                    .forEach(use -> use.explain(UnboundUse.RECURSIVE));
            scope.uses().forEach(use -> use.explain("it starts a recursive query"));
        });
        bindToId(id, false);
        bindToUses();
        // An id from several tables needs one table that holds all its parts. If a lookup had to join for a part,
        // deleting both rows would lose the id.
        bindToId(id, true);
        bindToUses();
        explainUnbound(id);
        return top.uses();
    }

    private void bindToId(List<Table.Attribute> id, boolean substitute) {
        FilterPushdown.Site site = new FilterPushdown.Site(top, top.where(), true, substitute);
        for (List<Term> terms : FilterPushdown.byUse(id.stream()
                .map(column -> pushdown.output(site, column.number()))
                .toList())) {
            TableUse use = terms.getFirst().use();
            Edge edge = new Edge.ToId(terms);
            if (use.canBind() && !edge.columns().isEmpty()) {
                use.edges = List.of(edge);
            }
        }
    }

    private void bindToUses() {
        while (true) {
            int reduced = pushdown.reducedJoins();
            Optional<Binding> next = scopes.stream()
                    .filter(scope -> scope.uses().stream().anyMatch(TableUse::canBind))
                    .flatMap(scope -> conditions.bindings(scope).stream())
                    .min(Comparator.comparingDouble(Binding::cost));
            if (pushdown.reducedJoins() > reduced) {
                continue;
            }
            if (next.isEmpty()) {
                return;
            }
            Binding binding = next.get();
            binding.use().cost = binding.cost();
            binding.use().edges = List.copyOf(binding.edges());
        }
    }

    private void explainUnbound(List<Table.Attribute> id) {
        FilterPushdown.Site site = new FilterPushdown.Site(top, top.where(), false, false);
        id.stream()
                .flatMap(column -> pushdown.output(site, column.number()).stream())
                .filter(term -> !term.columns().isEmpty())
                .forEach(term -> term.use()
                        .explain(
                                "it gives only a part of the id, and no one table holds all parts for every document"));
        if (top.uses().stream().noneMatch(TableUse::isBound)) {
            String calls = describeCalls(id.stream().map(column -> top.output(column.number())));
            top.uses()
                    .forEach(use -> use.explain(
                            "the id cannot be computed from one row of one table with casts and functions that never fail"
                                    + (calls.isEmpty() ? "" : " or depend on the session (it uses " + calls + ")")));
        }
        for (Scope scope : scopes) {
            for (Scope.Join join : scope.joins) {
                join.conditions.stream()
                        .flatMap(condition -> new Expression(scope, condition).conjuncts().stream())
                        .forEach(condition -> explain(condition, join));
            }
        }
    }

    private void explain(Expression condition, Scope.Join join) {
        List<TableUse> uses = condition.uses().distinct().toList();
        Optional<TableUse> bound = uses.stream().filter(TableUse::isBound).findFirst();
        if (bound.isEmpty()) {
            return;
        }
        condition.scope().tables.forEach((item, use) -> {
            if (uses.contains(use) && join.preserves(item)) {
                use.explain("an outer join keeps its rows even if they match no document");
            }
        });
        String calls = describeCalls(Stream.of(condition));
        String reason = "a lookup cannot repeat its comparison with " + bound.get().alias
                + (calls.isEmpty() ? "" : " through " + calls)
                + ", which may fail, depend on the session, or match nulls or unrelated rows";
        uses.forEach(use -> use.explain(reason));
    }

    private String describeCalls(Stream<Expression> expressions) {
        return expressions
                .flatMap(expression -> expression.resolved().node().find("FUNCEXPR").stream())
                .map(this::describeCall)
                .distinct()
                .collect(Collectors.joining(", "));
    }

    /** The formats 1 and 2 are explicit and implicit casts. */
    private String describeCall(QueryTree call) {
        return switch (call.number("funcformat")) {
            case 1, 2 -> "a cast to " + catalog.type(call.oid("funcresulttype")).name();
            default -> catalog.function(call.oid("funcid")) + "()";
        };
    }
}
