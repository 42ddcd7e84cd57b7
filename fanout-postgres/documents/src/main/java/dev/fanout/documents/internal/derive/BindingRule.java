// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

/** The rules that keep a derivation sound. Tests break each one to show that they would notice. */
enum BindingRule {
    /** ON does not filter the preserved side of an outer join. */
    OUTER_JOIN,
    /** Every branch of an OR must bind a table. */
    OR,
    /** A negated condition binds nothing. */
    NOT,
    /** NOT IN, or IN as a value, binds its subquery only if neither side can be null. */
    NULLABLE_IN,
    /** No filter passes LIMIT or OFFSET. */
    LIMIT,
    /** A filter passes DISTINCT ON only on its keys. */
    DISTINCT_ON,
    /** A filter passes a window only on its partition keys. */
    WINDOW,
    /** Every argument of COALESCE must come from a bound table. */
    COALESCE,
    /** A lookup compares with the query's collation. */
    COLLATION,
    /** A cast that can fail runs only on values that it accepts. */
    CAST,
    /** Only comparisons and calls that reject nulls bind. */
    STRICT,
    /** No cast depends on the session's time zone. */
    IMMUTABLE,
    /** Only an aggregate that returns one of its inputs passes a key on. */
    AGGREGATE,
    /** No filter enters a recursive query. */
    RECURSION
}
