// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An immutable expression over one row of a table use. It cannot fail, and it is null if one of its columns is, so a
 * trigger may skip a key that contains a null.
 *
 * @param sql the expression, with placeholders for columns and for the element
 * @param origin the column or element that the expression prints like, or null if it computes something else
 * @param elements the array whose elements the expression ranges over, if any
 * @param groupedBy if the query merges rows whose values are equal but not identical, the collation that it uses
 * @param loose whether two terms of the use can come from different rows, as with {@code min(a)} and {@code max(b)}
 */
record Term(
        TableUse use,
        String sql,
        SqlType type,
        @Nullable Origin origin,
        @Nullable Elements elements,
        @Nullable Long groupedBy,
        boolean loose) {

    /** The placeholder number of an array's element. */
    static final int ELEMENT = 0;

    private static final long DEFAULT_COLLATION = 100;

    /** No name or literal can contain a zero byte. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\0(\\d+)\0");

    record Origin(int number, SqlType type) {}

    /** An array and the set-returning call that lists its elements. */
    record Elements(Term array, String call) {}

    static Term column(TableUse use, int number, SqlType type) {
        return new Term(use, placeholder(number), type, new Origin(number, type), null, null, false);
    }

    static Term constant(TableUse use, String sql, SqlType type) {
        return new Term(use, sql, type, null, null, null, false);
    }

    static String placeholder(int number) {
        return "\0" + number + "\0";
    }

    static String fill(String template, IntFunction<String> names) {
        return PLACEHOLDER
                .matcher(template)
                .replaceAll(match -> Matcher.quoteReplacement(names.apply(Integer.parseInt(match.group(1)))));
    }

    static boolean isDefault(long collation) {
        return collation == 0 || collation == DEFAULT_COLLATION;
    }

    Term computed(String expression, SqlType result) {
        return new Term(use, expression, result, null, elements, groupedBy, loose);
    }

    /** Returns a term of another type that prints alike. */
    Term converted(String expression, SqlType result) {
        return new Term(use, expression, result, origin, elements, groupedBy, loose);
    }

    /** Undoes {@link #converted}. */
    Term unconverted() {
        return origin == null ? this : converted(placeholder(origin.number()), origin.type());
    }

    Term element(String call, SqlType result) {
        return new Term(
                use,
                placeholder(ELEMENT),
                result,
                new Origin(ELEMENT, result),
                new Elements(this, call),
                groupedBy,
                loose);
    }

    Term grouped(long collation) {
        return new Term(use, sql, type, origin, elements, collation, loose);
    }

    Term loosened() {
        return new Term(use, sql, type, origin, elements, groupedBy, true);
    }

    /** Returns whether the term is a column, possibly converted. */
    boolean isColumn() {
        return origin != null && elements == null;
    }

    List<Integer> columns() {
        return PLACEHOLDER
                .matcher(elements == null ? sql : elements.call() + sql)
                .results()
                .map(match -> Integer.valueOf(match.group(1)))
                .filter(number -> number != ELEMENT)
                .distinct()
                .toList();
    }

    /** Returns whether the SQL may have a collation other than the default. */
    boolean isCollated() {
        return sql.contains(" collate ")
                || (elements != null && elements.array().isCollated())
                || columns().stream()
                        .anyMatch(number -> !isDefault(use.table.column(number).collation()));
    }
}
