// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.jdbc.internal.SqlFiles;

/** The statements of the benchmarks: one file each, beside this class. */
final class Sql {

    private Sql() {}

    /** The text of a statement without its header, which a floor would else have to send. */
    static String named(String name) {
        return SqlFiles.read(Sql.class, name + ".sql")
                .replaceAll("(?m)^--.*", "")
                .strip();
    }
}
