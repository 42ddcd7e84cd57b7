// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node of the parsed query with the scope in which its columns are resolved. */
record Expression(Scope scope, QueryTree node) {

    /** A column of a FROM item. */
    record Variable(Scope scope, int item, int column) {

        @Nullable
        TableUse table() {
            return scope.tables.get(item);
        }

        @Nullable
        Scope subquery() {
            return scope.subqueries.get(item);
        }

        /** Returns the call that produces the column, if the item is a function. */
        @Nullable
        Expression function() {
            List<QueryTree> functions = scope.entry(item).nodes("functions");
            return column <= functions.size() && functions.stream().allMatch(each -> each.number("funccolcount") == 1)
                    ? new Expression(scope, functions.get(column - 1).node("funcexpr"))
                    : null;
        }
    }

    boolean is(String type) {
        return node.is(type);
    }

    boolean isBoolean(String operator) {
        return is("BOOLEXPR") && node.text("boolop").equals(operator);
    }

    boolean isNotNullTest() {
        return is("NULLTEST") && node.number("nulltesttype") == 1;
    }

    boolean isTrueTest() {
        return is("BOOLEANTEST") && node.number("booltesttype") == 0;
    }

    boolean isLink(int type) {
        return is("SUBLINK") && node.number("subLinkType") == type;
    }

    Expression child(String field) {
        return new Expression(scope, node.node(field));
    }

    List<Expression> children(String field) {
        return node.nodes(field).stream()
                .map(child -> new Expression(scope, child))
                .toList();
    }

    /** Looks through the columns of joins and of GROUP BY, and through COLLATE, which each operator repeats. */
    Expression resolved() {
        if (is("COLLATEEXPR")) {
            return child("arg").resolved();
        }
        Variable variable = variable();
        if (variable == null) {
            return this;
        }
        Expression entry = new Expression(variable.scope(), variable.scope().entry(variable.item()));
        List<Expression> columns = entry.children(entry.node.has("groupexprs") ? "groupexprs" : "joinaliasvars");
        return columns.isEmpty() ? this : columns.get(variable.column() - 1).resolved();
    }

    /** Returns null for other nodes, whole rows and system columns. */
    @Nullable
    Variable variable() {
        return is("VAR") && node.number("varattno") > 0
                ? new Variable(scope.up(node.number("varlevelsup")), node.number("varno"), node.number("varattno"))
                : null;
    }

    /** Also looks through casts that only change the type's name. */
    Expression unlabeled() {
        Expression resolved = resolved();
        return resolved.is("RELABELTYPE") ? resolved.child("arg").unlabeled() : resolved;
    }

    List<Expression> conjuncts() {
        return isBoolean("and")
                ? children("args").stream()
                        .flatMap(each -> each.conjuncts().stream())
                        .toList()
                : List.of(this);
    }

    /** Returns whether the value comes from a NOT NULL column that no outer join extends. */
    boolean isNeverNull() {
        Expression value = unlabeled();
        if (value.is("PARAM")) {
            return isNeverNull(value.scope.linkOfParameter(value.node), value.node.number("paramid"));
        }
        Variable variable = value.variable();
        if (variable == null || variable.scope().isNullable(variable.item())) {
            return false;
        }
        TableUse use = variable.table();
        Scope subquery = variable.subquery();
        return use != null
                ? use.table.column(variable.column()).notNull()
                : subquery != null && isNeverNull(subquery, variable.column());
    }

    private static boolean isNeverNull(Scope scope, int column) {
        if (scope.recursive) {
            return false;
        }
        return scope.isSetOperation()
                ? scope.subqueries.values().stream().allMatch(arm -> isNeverNull(arm, column))
                : scope.output(column).isNeverNull() || excludesNulls(scope, column);
    }

    private static boolean excludesNulls(Scope scope, int column) {
        Variable output = scope.output(column).unlabeled().variable();
        return output != null
                && !scope.query.has("groupingSets")
                && scope.where().conditions.stream()
                        .flatMap(condition -> new Expression(scope, condition).conjuncts().stream())
                        .anyMatch(test -> test.isNotNullTest()
                                && output.equals(test.child("arg").unlabeled().variable()));
    }

    /** Returns the table uses that the expression reads, directly or through subqueries in FROM. */
    Stream<TableUse> uses() {
        return node.find("VAR").stream().flatMap(each -> {
            Variable variable = new Expression(scope, each).unlabeled().variable();
            if (variable == null) {
                return Stream.empty();
            }
            Scope subquery = variable.subquery();
            return subquery != null ? subquery.uses().stream() : Stream.ofNullable(variable.table());
        });
    }
}
