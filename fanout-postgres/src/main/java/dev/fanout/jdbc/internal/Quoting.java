// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.sql.SQLException;
import java.util.Collection;
import java.util.Locale;
import org.postgresql.core.Utils;
import org.postgresql.jdbc.PgArray;

/** Quotes through the driver's static methods, because scripts and remedies are written without a connection. */
public final class Quoting {

    private Quoting() {}

    /** Always adds the quotes. Stored triggers contain the result. */
    public static String identifier(String name) {
        try {
            return Utils.escapeIdentifier(null, name).toString();
        } catch (SQLException e) {
            throw new IllegalArgumentException("a name in SQL cannot contain the character U+0000; remove it", e);
        }
    }

    /** Returns the name that an identifier, with or without quotes, stands for. */
    public static String name(String identifier) {
        return identifier.matches("\".+\"")
                ? identifier.substring(1, identifier.length() - 1).replace("\"\"", "\"")
                : identifier.toLowerCase(Locale.ROOT);
    }

    /** Returns the text of an array. Unlike {@code createArrayOf}, it leaves the type of the elements to the server. */
    public static String array(Collection<?> values) {
        StringBuilder text = new StringBuilder("{");
        for (Object value : values) {
            PgArray.escapeArrayElement(text.append(text.length() == 1 ? "" : ","), value.toString());
        }
        return text.append('}').toString();
    }
}
