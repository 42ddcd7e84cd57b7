// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes casts and collations that neither fail nor depend on the session.
 *
 * <p>A lookup omits the query's filters, so it sees rows that the query never casts, as in {@code kind = 'p' and
 * ref::int = p.id}. A cast that could fail therefore runs inside a CASE that gives null for the values that it rejects.
 */
record Conversions(Catalog catalog, Set<BindingRule> broken) {

    private static final String DECIMAL = "^[[:space:]]*[+-]?[0-9]+[[:space:]]*$";

    /** PostgreSQL 16 added underscores and other bases. */
    private static final String ANY_BASE =
            "^[[:space:]]*[+-]?([0-9](_?[0-9])*|0x(_?[0-9a-f])+|0o(_?[0-7])+|0b(_?[01])+)[[:space:]]*$";

    private static final String UUID_DIGITS = "([0-9a-f]{4}-?){7}[0-9a-f]{4}";

    /** A longer number could overflow even {@code numeric}. */
    private static final int MAX_DIGITS = 100_000;

    /** Returns null if the cast has no safe form. */
    @Nullable
    Term cast(Term term, SqlType to) {
        SqlType from = term.type();
        if (from.equals(to)) {
            return term;
        }
        String sql = term.sql();
        String cast = sql + "::" + to.name();
        if (from.isLike(to)) {
            if (term.unconverted().type().equals(to)) {
                return term.unconverted();
            }
            return from.isInteger() && from.maximum() > to.maximum()
                    ? term.computed(when(inRange(sql, to), cast), to)
                    : term.converted(cast, to);
        }
        if (term.groupedBy() != null) {
            return null;
        }
        if (to.isText() && (from.isInteger() || from.is("uuid"))) {
            return term.converted(cast, to);
        }
        if (isTotal(from, to) || (from.category().equals("D") && broken.contains(BindingRule.IMMUTABLE))) {
            return term.computed(cast, to);
        }
        if (from.isText() && to.isInteger()) {
            String number = matches(sql, catalog.server().version() < 16 ? DECIMAL : ANY_BASE) + " and length(" + sql
                    + ") < " + MAX_DIGITS;
            return term.computed(when(number, when(inRange(sql + "::numeric", to), cast)), to);
        }
        if (from.isText() && to.is("uuid")) {
            return term.computed(when(matches(sql, "^(" + UUID_DIGITS + "|[{]" + UUID_DIGITS + "[}])$"), cast), to);
        }
        if (from.is("numeric", "jsonb") && to.isInteger()) {
            String rounded = when(inRange("round(" + sql + "::numeric)", to), cast);
            return term.computed(
                    from.is("jsonb") ? when("jsonb_typeof(" + sql + ") = 'number'", rounded) : rounded, to);
        }
        return null;
    }

    private static boolean isTotal(SqlType from, SqlType to) {
        return (isString(from) && isString(to))
                || (to.isText() && (from.isEnum() || from.is("numeric", "jsonb")))
                || (from.isInteger() && to.is("numeric", "double precision"))
                || (from.is("timestamp without time zone") && to.is("date"))
                || (from.is("cidr") && to.is("inet"));
    }

    private static boolean isString(SqlType type) {
        return type.isText() || type.is("bpchar") || type.name().endsWith(".citext");
    }

    /** Returns integer arithmetic that gives null instead of an overflow. */
    String arithmetic(String left, String operator, String right, SqlType result) {
        String rest = " " + operator + " " + right;
        return when(inRange(left + "::numeric" + rest, result), left + rest);
    }

    /** Adds or subtracts a positive number of days, and gives null beyond the range of dates. */
    static String shiftDate(String date, String operator, String days) {
        String limit = operator.equals("+") ? " <= '5874897-12-31'::date - " : " >= '4714-11-24 BC'::date + ";
        return "(case when " + date + limit + days + " or not isfinite(" + date + ") then " + date + " " + operator
                + " " + days + " end)";
    }

    /** Returns the COLLATE clause that gives an operand the query's collation, or nothing if it has it anyway. */
    String collate(Term operand, long collation) {
        boolean implied = collation == 0 || (Term.isDefault(collation) && !operand.isCollated());
        return implied || !operand.type().collatable() || broken.contains(BindingRule.COLLATION)
                ? ""
                : " collate " + catalog.collation(collation).name();
    }

    private String when(String condition, String value) {
        return broken.contains(BindingRule.CAST)
                ? "(" + value + ")"
                : "(case when " + condition + " then " + value + " end)";
    }

    private static String matches(String text, String pattern) {
        return text + " collate pg_catalog.\"C\" ~* '" + pattern + "'";
    }

    private static String inRange(String number, SqlType type) {
        return number + " >= " + (-type.maximum() - 1) + " and " + number + " <= " + type.maximum();
    }
}
