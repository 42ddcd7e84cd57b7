// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.util.regex.Pattern;

/**
 * The validated name of the store's schema. Stricter than PostgreSQL's rules, because the name appears in statements,
 * function bodies and string literals. The identifier is always quoted, so reserved words are allowed.
 */
public record SchemaName(String value) {

    private static final Pattern NAME = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

    /**
     * Checks the name.
     *
     * @throws IllegalArgumentException if it is not a plain lower-case name, or reserved by PostgreSQL
     */
    public SchemaName {
        if (!NAME.matcher(value).matches()) {
            throw new IllegalArgumentException("invalid schema '" + value
                    + "': use 1 to 63 lower-case letters, digits or '_', and don't start with a digit");
        }
        if (value.startsWith("pg_") || value.equals("information_schema")) {
            throw new IllegalArgumentException(
                    "invalid schema '" + value + "': PostgreSQL reserves it; use another name");
        }
    }

    /** Returns the name as a quoted SQL identifier. */
    public String quoted() {
        return '"' + value + '"';
    }
}
