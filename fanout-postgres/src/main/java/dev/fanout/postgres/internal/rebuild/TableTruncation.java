// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Empties a handler's tables for a rebuild in place. */
final class TableTruncation {

    private TableTruncation() {}

    static void truncate(Connection connection, List<String> identifiers) throws SQLException {
        TableSet.execute(connection, "truncate " + String.join(", ", identifiers));
    }
}
