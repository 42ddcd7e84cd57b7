// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the calls that a lookup may repeat: those that are strict and immutable, and cannot fail on any row. The
 * catalogs do not record the last property, so the functions are listed here.
 */
record Functions(Catalog catalog, Conversions conversions) {

    private static final Set<String> ON_TEXT = Set.of(
            "lower",
            "upper",
            "initcap",
            "casefold",
            "btrim",
            "ltrim",
            "rtrim",
            "md5",
            "left",
            "right",
            "replace",
            "reverse",
            "translate",
            "length",
            "char_length");

    /** These are safe if all further arguments are constants, and the numbers among them are positive. */
    private static final Set<String> WITH_CONSTANTS =
            Set.of("split_part", "substr", "substring", "lpad", "rpad", "string_to_array");

    /** A guard repeats its operand, so a long sum would grow exponentially. */
    private static final int MAX_LENGTH = 20_000;

    /** The type modifier of {@code varchar(n)} exceeds n by this much. */
    private static final int MODIFIER_OFFSET = 4;

    private static final Pattern JSON_ACCESS =
            Pattern.compile("jsonb_(object_field|array_element|extract_path)(_text)?");

    /** A call with its operands, which exclude constants. The builder takes one term of the same row for each. */
    record Call(List<Expression> operands, Builder builder) {}

    @FunctionalInterface
    interface Builder {
        /** Returns null if the call is not safe for the terms' types. */
        @Nullable
        Term build(List<Term> terms);
    }

    /** Returns null unless the expression is a known call that is null whenever one of its operands is. */
    @Nullable
    Call call(Expression expression) {
        QueryTree node = expression.node();
        return switch (node.type()) {
            case "RELABELTYPE", "COERCEVIAIO", "COERCETODOMAIN" ->
                cast(expression.child("arg"), node.oid("resulttype"));
            case "OPEXPR" -> operator(expression);
            case "SUBSCRIPTINGREF" -> subscript(expression);
            case "FUNCEXPR" -> node.flag("funcvariadic") ? null : function(expression);
            default -> null;
        };
    }

    @Nullable
    Constant constant(Expression expression) {
        Expression value = expression.unlabeled();
        return value.is("CONST") ? Constant.read(catalog, value.node()) : null;
    }

    /** Returns whether the cast of an array only changes the elements' type, without truncating or rounding them. */
    boolean castsElements(Expression cast) {
        Call call = call(cast.child("elemexpr"));
        return call != null
                && call.operands().getFirst().is("CASETESTEXPR")
                && cast.node().number("resulttypmod") < 0;
    }

    /** Returns a term for the elements of an array. */
    @Nullable
    Term elements(Term array) {
        return array.type().element() == 0 || array.elements() != null || array.groupedBy() != null
                ? null
                : array.element(
                        "pg_catalog.unnest(" + array.sql() + ")",
                        catalog.type(array.type().element()));
    }

    private Call cast(Expression operand, long type) {
        SqlType to = catalog.type(type);
        // The operators of enums and ranges take pseudo-types.
        return new Call(
                List.of(operand),
                terms -> to.category().equals("P") ? terms.getFirst() : conversions.cast(terms.getFirst(), to));
    }

    private @Nullable Call operator(Expression call) {
        Catalog.Operator operator = catalog.operator(call.node().oid("opno"));
        String function = catalog.function(operator.function());
        SqlType result = catalog.type(call.node().oid("opresulttype"));
        if (function.matches("textcat|textanycat|anytextcat")) {
            return withArguments(call, this::concatenate);
        }
        if (function.matches("int[248]+(pl|mi|mul)")) {
            return binary(call, result, (left, right) -> conversions.arithmetic(left, operator.name(), right, result));
        }
        if (function.matches("date_(pli|mii)") && hasSafeConstants(call)) {
            return binary(call, result, (date, days) -> Conversions.shiftDate(date, operator.name(), days));
        }
        if (function.matches("int[248]um")) {
            return withArguments(
                    call,
                    terms -> combine(
                            terms, conversions.arithmetic("0", "-", terms.get(0).sql(), result), result));
        }
        if (JSON_ACCESS.matcher(function).matches()
                || (function.matches("int[248]+(div|mod)") && hasSafeConstants(call))) {
            return binary(call, result, (left, right) -> "(" + left + " " + operator.name() + " " + right + ")");
        }
        return null;
    }

    /** Returns a call whose SQL follows from that of its two arguments. */
    private @Nullable Call binary(Expression call, SqlType result, BinaryOperator<String> sql) {
        return withArguments(
                call,
                terms -> combine(
                        terms, sql.apply(terms.get(0).sql(), terms.get(1).sql()), result));
    }

    private @Nullable Call function(Expression call) {
        String name = catalog.function(call.node().oid("funcid"));
        List<Expression> arguments = call.children("args");
        SqlType result = catalog.type(call.node().oid("funcresulttype"));
        if (name.matches("int[248]|numeric|float8|text|date") && arguments.size() == 1) {
            return cast(arguments.get(0), result.oid());
        }
        if (name.equals("varchar") && arguments.size() == 3) {
            return truncate(arguments.get(0), constant(arguments.get(1)), result);
        }
        if (name.matches("extract|date_part") && constant(arguments.get(0)) != null) {
            return withArguments(
                    call,
                    terms -> terms.get(1).type().is("date", "timestamp without time zone")
                            ? invoke(call, name, terms, result)
                            : null);
        }
        if (name.equals("abs") && result.isInteger()) {
            return new Call(
                    arguments,
                    terms -> conversions.cast(
                            terms.get(0)
                                    .computed("pg_catalog.abs(" + terms.get(0).sql() + "::numeric)", SqlType.NUMERIC),
                            result));
        }
        if (name.equals("unnest")) {
            return new Call(arguments, terms -> elements(terms.get(0)));
        }
        if (name.matches("jsonb_array_elements(_text)?")) {
            return new Call(arguments, terms -> jsonElements(name, terms.get(0), result));
        }
        if (name.matches("concat|concat_ws|format")
                && arguments.stream().allMatch(each -> constant(each) != null || each.isNeverNull())) {
            return withArguments(call, terms -> concat(name, terms));
        }
        if (ON_TEXT.contains(name) || (WITH_CONSTANTS.contains(name) && hasSafeConstants(call))) {
            return withArguments(
                    call, terms -> terms.get(0).type().isText() ? invoke(call, name, terms, result) : null);
        }
        if (name.matches("date_trunc|timezone")
                && result.is("timestamp without time zone")
                && constant(arguments.get(0)) != null) {
            return withArguments(call, terms -> invoke(call, name, terms, result));
        }
        return null;
    }

    private static @Nullable Call truncate(Expression text, @Nullable Constant modifier, SqlType result) {
        if (modifier == null || !modifier.isPositive()) {
            return null;
        }
        String cast = "::character varying(" + (Integer.parseInt(modifier.sql()) - MODIFIER_OFFSET) + ")";
        return new Call(List.of(text), terms -> combine(terms, terms.getFirst().sql() + cast, result));
    }

    private @Nullable Call subscript(Expression access) {
        List<Expression> indexes = access.children("refupperindexpr");
        Constant index =
                indexes.size() == 1 && !access.node().has("reflowerindexpr") ? constant(indexes.getFirst()) : null;
        SqlType container = catalog.type(access.node().oid("refcontainertype"));
        if (index == null || (container.element() == 0 && !container.is("jsonb"))) {
            return null;
        }
        SqlType result = catalog.type(access.node().oid("refrestype"));
        return new Call(
                List.of(access.child("refexpr")),
                terms -> combine(
                        terms, "(" + terms.getFirst().sql() + ")[" + index.sql() + "]::" + result.name(), result));
    }

    private boolean hasSafeConstants(Expression call) {
        return call.children("args").stream().skip(1).allMatch(argument -> {
            Constant constant = constant(argument);
            return constant != null && (constant.isPositive() || constant.type().isText());
        });
    }

    /** Returns a call whose builder receives all arguments, including the constants. */
    private @Nullable Call withArguments(Expression call, Builder builder) {
        List<Expression> arguments = call.children("args");
        List<Expression> operands =
                arguments.stream().filter(each -> constant(each) == null).toList();
        if (operands.isEmpty()) {
            return null;
        }
        return new Call(operands, terms -> {
            List<Term> all = new ArrayList<>();
            for (Expression argument : arguments) {
                Constant constant = constant(argument);
                all.add(
                        constant == null
                                ? terms.get(operands.indexOf(argument))
                                : Term.constant(terms.getFirst().use(), constant.sql(), constant.type()));
            }
            return builder.build(all);
        });
    }

    private @Nullable Term invoke(Expression call, String name, List<Term> terms, SqlType result) {
        long collation = call.node().oid("inputcollid");
        String arguments = terms.stream()
                .map(term -> term.sql() + (term.columns().isEmpty() ? "" : conversions.collate(term, collation)))
                .collect(Collectors.joining(", "));
        return combine(terms, "pg_catalog." + name + "(" + arguments + ")", result);
    }

    private @Nullable Term concat(String name, List<Term> terms) {
        // Unlike a cast to text, concat keeps the padding of char(n).
        if (terms.stream().anyMatch(term -> term.type().is("bpchar"))) {
            return null;
        }
        if (name.equals("format")) {
            return format(terms);
        }
        return concatenate(
                name.equals("concat")
                        ? terms
                        : terms.stream()
                                .skip(1)
                                .flatMap(term -> Stream.of(terms.getFirst(), term))
                                .skip(1)
                                .toList());
    }

    /** Supports only {@code %s}. */
    private @Nullable Term format(List<Term> terms) {
        Matcher literal = Pattern.compile("'((?:[^%']|%s)*)'::text")
                .matcher(terms.getFirst().sql());
        String[] texts = literal.matches() ? literal.group(1).split("%s", -1) : new String[0];
        if (texts.length != terms.size()) {
            return null;
        }
        return concatenate(IntStream.range(0, texts.length)
                .boxed()
                .flatMap(i -> Stream.of(
                        terms.get(i), Term.constant(terms.getFirst().use(), "'" + texts[i] + "'::text", SqlType.TEXT)))
                .skip(1)
                .toList());
    }

    private @Nullable Term concatenate(List<Term> terms) {
        List<String> texts = new ArrayList<>();
        for (Term term : terms) {
            Term text = conversions.cast(term, SqlType.TEXT);
            if (text == null) {
                return null;
            }
            // Two explicit collations would conflict.
            texts.add(text.sql().contains(" collate ") ? text.sql() + " collate pg_catalog.\"default\"" : text.sql());
        }
        return combine(terms, "(" + String.join(" || ", texts) + ")", SqlType.TEXT);
    }

    private static @Nullable Term jsonElements(String function, Term json, SqlType result) {
        return json.elements() != null || json.groupedBy() != null
                ? null
                : json.element(
                        "pg_catalog." + function + "(case when jsonb_typeof(" + json.sql() + ") = 'array' then "
                                + json.sql() + " end)",
                        result);
    }

    /** A function could tell apart the values of one group, and several operands must come from one row. */
    private static @Nullable Term combine(List<Term> terms, String sql, SqlType result) {
        List<Term> operands =
                terms.stream().filter(term -> !term.columns().isEmpty()).toList();
        if (sql.length() > MAX_LENGTH
                || terms.stream().anyMatch(term -> term.groupedBy() != null)
                || (operands.size() > 1
                        && operands.stream().anyMatch(term -> term.loose() || term.elements() != null))) {
            return null;
        }
        return (operands.isEmpty() ? terms : operands).getFirst().computed(sql, result);
    }
}
