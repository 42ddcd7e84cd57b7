// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the terms of bound uses that cover all non-null values of an expression. Null means that there are none. */
record ValueTracer(Catalog catalog, Conversions conversions, Functions functions, Set<BindingRule> broken) {

    /** Traces the expression's values, or with {@code elements} those of the array's elements. */
    @Nullable
    List<Term> trace(Expression expression, boolean elements) {
        Expression value = expression.resolved();
        QueryTree node = value.node();
        return switch (node.type()) {
            case "VAR" -> cast(variable(value, elements), node.oid("vartype"), elements);
            case "PARAM" ->
                cast(
                        output(value.scope().linkOfParameter(node), node.number("paramid"), elements),
                        node.oid("paramtype"),
                        elements);
            case "CONST" -> node.flag("constisnull") ? List.of() : null;
            case "COALESCEEXPR", "MINMAXEXPR" ->
                anyOf(
                        value.children("args").stream()
                                .filter(each -> !each.is("CONST") || !broken.contains(BindingRule.COALESCE))
                                .toList(),
                        elements);
            case "CASEEXPR" ->
                anyOf(
                        Stream.concat(
                                        value.children("args").stream().map(when -> when.child("result")),
                                        Stream.of(value.child("defresult")))
                                .toList(),
                        elements);
            case "NULLIFEXPR" -> trace(value.child("args"), elements);
            case "ARRAYEXPR" -> elements ? anyOf(value.children("elements"), node.flag("multidims")) : null;
            case "ARRAYCOERCEEXPR" ->
                elements && functions.castsElements(value)
                        ? cast(trace(value.child("arg"), true), node.oid("resulttype"), true)
                        : null;
            case "SUBLINK" -> subquery(value, elements);
            case "AGGREF" -> aggregate(value, elements);
            default -> elements ? map(call(value), functions::elements) : call(value);
        };
    }

    private @Nullable List<Term> variable(Expression value, boolean elements) {
        Expression.Variable variable = value.variable();
        if (variable == null) {
            return null;
        }
        TableUse use = variable.table();
        if (use != null) {
            Term column = Term.column(
                    use, variable.column(), catalog.type(value.node().oid("vartype")));
            return use.isBound() ? map(List.of(column), term -> elements ? functions.elements(term) : term) : null;
        }
        Scope subquery = variable.subquery();
        if (subquery != null) {
            return output(subquery, variable.column(), elements);
        }
        Expression function = variable.function();
        return function == null ? null : trace(function, elements);
    }

    private @Nullable List<Term> output(Scope scope, int column, boolean elements) {
        if (scope.recursive) {
            return null;
        }
        if (!scope.isSetOperation()) {
            return trace(scope.output(column), elements);
        }
        List<Term> all = new ArrayList<>();
        boolean gap = false;
        for (Scope arm : scope.subqueries.values()) {
            List<Term> terms = output(arm, column, elements);
            if (terms == null) {
                return null;
            }
            gap |= terms.isEmpty();
            all.addAll(terms);
        }
        // The terms of two columns are paired by position, which needs a term from each arm.
        return cast(
                gap ? map(all, Term::loosened) : all,
                scope.output(column).node().oid("vartype"),
                elements);
    }

    private @Nullable List<Term> subquery(Expression link, boolean elements) {
        Scope scope = link.scope().link(link.node());
        if (link.isLink(Scope.SCALAR_LINK)) {
            return map(output(scope, 1, elements), Term::loosened);
        }
        return elements && link.isLink(Scope.ARRAY_LINK) ? collected(output(scope, 1, false)) : null;
    }

    private @Nullable List<Term> aggregate(Expression call, boolean elements) {
        return switch (catalog.function(call.node().oid("aggfnoid"))) {
            case "min", "max", "any_value" -> anyOf(List.of(call.child("args").child("expr")), elements);
            case "array_agg" -> elements ? collected(trace(call.child("args").child("expr"), false)) : null;
            default ->
                broken.contains(BindingRule.AGGREGATE) && call.node().has("args")
                        ? trace(call.child("args").child("expr"), elements)
                        : null;
        };
    }

    /** Returns the elements of an array that is built from rows. Arrays of arrays are flattened. */
    private @Nullable List<Term> collected(@Nullable List<Term> rows) {
        return map(rows, term -> term.type().element() == 0 ? term.loosened() : functions.elements(term.loosened()));
    }

    private @Nullable List<Term> anyOf(List<Expression> choices, boolean elements) {
        List<Term> all = new ArrayList<>();
        for (Expression choice : choices) {
            List<Term> terms = trace(choice, elements);
            if (terms == null) {
                return null;
            }
            all.addAll(terms);
        }
        return map(all, Term::loosened);
    }

    private @Nullable List<Term> call(Expression value) {
        if (value.is("FUNCEXPR") && catalog.function(value.node().oid("funcid")).equals("unnest")) {
            return trace(value.child("args"), true);
        }
        Functions.Call call = functions.call(value);
        if (call == null) {
            return null;
        }
        if (call.operands().size() == 1) {
            return map(
                    trace(call.operands().getFirst(), false),
                    term -> call.builder().build(List.of(term)));
        }
        List<Term> operands = new ArrayList<>();
        for (Expression operand : call.operands()) {
            List<Term> terms = trace(operand, false);
            if (terms == null || terms.size() != 1) {
                return null;
            }
            operands.add(terms.getFirst());
        }
        Term result = operands.stream().map(Term::use).distinct().count() == 1
                ? call.builder().build(operands)
                : null;
        return result == null ? null : List.of(result);
    }

    private @Nullable List<Term> cast(@Nullable List<Term> terms, long type, boolean elements) {
        return map(
                terms,
                term -> conversions.cast(
                        term, catalog.type(elements ? catalog.type(type).element() : type)));
    }

    private static @Nullable List<Term> map(@Nullable List<Term> terms, Function<Term, @Nullable Term> function) {
        if (terms == null) {
            return null;
        }
        List<Term> results = terms.stream()
                .flatMap(term -> Stream.ofNullable(function.apply(term)))
                .toList();
        return results.size() == terms.size() ? results : null;
    }
}
