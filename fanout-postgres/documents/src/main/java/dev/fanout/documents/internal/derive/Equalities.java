// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Finds the columns that a scope's conditions make identical, so that one can stand in for the other. */
record Equalities(Catalog catalog) {

    boolean isExact(QueryTree comparison, SqlType left, SqlType right) {
        Catalog.Operator operator = catalog.operator(comparison.oid("opno"));
        return operator.equality()
                && operator.builtIn()
                && left.hasExactEquality()
                && left.isLike(right)
                && catalog.isDeterministic(comparison.oid("inputcollid"));
    }

    /** Returns the columns of a scope whose rows matter only where they are identical to the given column. */
    List<Expression> substitutes(Scope scope, Expression.Variable column) {
        List<Expression> found = new ArrayList<>();
        List<Expression.Variable> known = new ArrayList<>(List.of(column));
        for (int i = 0; i < known.size(); i++) {
            for (Scope.Join join : scope.joins) {
                for (Expression partner : partners(scope, join, known.get(i))) {
                    Expression.Variable variable = Objects.requireNonNull(partner.variable());
                    if (variable.scope().equals(scope)
                            && !join.preserves(variable.item())
                            && !known.contains(variable)) {
                        known.add(variable);
                        found.add(partner);
                    }
                }
            }
        }
        return found;
    }

    /** Returns whether a COALESCE merges the two sides of a join's equality, as FULL JOIN with USING does. */
    boolean mergesJoinKey(Expression coalesce) {
        Scope scope = coalesce.scope();
        if (scope.query.nodes("rtable").stream()
                .anyMatch(entry -> entry.nodes("joinaliasvars").contains(coalesce.node()))) {
            return true;
        }
        List<Expression> arguments = coalesce.children("args");
        if (arguments.size() != 2) {
            return false;
        }
        Expression.Variable first = arguments.get(0).unlabeled().variable();
        Expression.Variable second = arguments.get(1).unlabeled().variable();
        if (first == null
                || second == null
                || !first.scope().equals(scope)
                || !second.scope().equals(scope)) {
            return false;
        }
        return scope.joins.stream()
                .filter(join -> join.left.contains(first.item()) != join.left.contains(second.item()))
                .flatMap(join -> partners(scope, join, first).stream())
                .anyMatch(partner -> second.equals(partner.variable()));
    }

    private List<Expression> partners(Scope scope, Scope.Join join, Expression.Variable column) {
        return join.conditions.stream()
                .flatMap(condition -> new Expression(scope, condition).conjuncts().stream())
                .map(this::equatedColumns)
                .filter(pair -> pair.stream().anyMatch(side -> column.equals(side.variable())))
                .flatMap(List::stream)
                .filter(side -> !column.equals(side.variable()))
                .toList();
    }

    private List<Expression> equatedColumns(Expression condition) {
        List<Expression> sides =
                condition.children("args").stream().map(Expression::unlabeled).toList();
        boolean exact = condition.is("OPEXPR")
                && sides.size() == 2
                && sides.stream().allMatch(side -> side.variable() != null)
                && isExact(condition.node(), type(sides.get(0)), type(sides.get(1)))
                // A cast to char(n) would ignore trailing spaces.
                && !catalog.function(
                                catalog.operator(condition.node().oid("opno")).function())
                        .equals("bpchareq");
        return exact ? sides : List.of();
    }

    private SqlType type(Expression column) {
        return catalog.type(column.node().oid("vartype"));
    }
}
