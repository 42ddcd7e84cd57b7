// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;

/**
 * A type that is not a domain. Lookups never cast to a domain, because its constraint could fail.
 *
 * @param element the element type of an array, or 0
 */
record SqlType(long oid, String name, String category, boolean collatable, long element) {

    static final SqlType TEXT = new SqlType(25, "text", "S", true, 0);

    static final SqlType NUMERIC = new SqlType(1700, "numeric", "N", false, 0);

    boolean is(String... names) {
        return List.of(names).contains(name);
    }

    boolean isText() {
        return is("text", "character varying");
    }

    boolean isInteger() {
        return is("smallint", "integer", "bigint");
    }

    boolean isEnum() {
        return category.equals("E");
    }

    /** Returns the largest value of an integer type. */
    long maximum() {
        return switch (name) {
            case "smallint" -> Short.MAX_VALUE;
            case "integer" -> Integer.MAX_VALUE;
            default -> Long.MAX_VALUE;
        };
    }

    /** Returns whether equal values are identical, unlike 1.0 and 1.00. Text also needs a deterministic collation. */
    boolean hasExactEquality() {
        return isText()
                || isInteger()
                || isEnum()
                || is("uuid", "boolean", "bytea", "date", "timestamp without time zone", "timestamp with time zone");
    }

    /** Returns whether both types print a value alike. */
    boolean isLike(SqlType other) {
        return oid == other.oid || (isText() && other.isText()) || (isInteger() && other.isInteger());
    }
}
