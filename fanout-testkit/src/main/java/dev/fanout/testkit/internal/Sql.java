// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.jdbc.internal.Quoting;
import dev.fanout.jdbc.internal.SqlFiles;

/** The testkit's statements, each in a {@code .sql} file beside the classes. */
public final class Sql {

    private Sql() {}

    /** Returns the text of the named statement. */
    public static String named(String name) {
        return SqlFiles.read(Sql.class, "/dev/fanout/testkit/sql/" + name + ".sql");
    }

    /** Returns the named statement with an identifier substituted, for positions that allow no bind parameter. */
    public static String named(String name, String placeholder, String identifier) {
        return fill(named(name), placeholder, identifier);
    }

    /** Puts a quoted identifier in the place of {@code {{placeholder}}}. */
    public static String fill(String sql, String placeholder, String identifier) {
        return sql.replace("{{" + placeholder + "}}", Quoting.identifier(identifier));
    }
}
