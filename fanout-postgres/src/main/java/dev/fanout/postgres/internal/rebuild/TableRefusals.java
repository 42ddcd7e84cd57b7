// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Finds out why a handler's tables cannot be rebuilt. Changes nothing. */
record TableRefusals(StoreContext context) {

    /** Returns why the tables cannot be copied, or why their rows could not be replaced safely. */
    Optional<String> ofCopying(Connection connection, List<String> tables) throws SQLException {
        return list(connection, "copies/list-refusals", tables);
    }

    /** Returns why the tables cannot be emptied for a rebuild in place. */
    Optional<String> ofTruncating(Connection connection, List<String> tables) throws SQLException {
        return list(connection, "copies/list-truncate-refusals", tables);
    }

    private Optional<String> list(Connection connection, String statement, List<String> tables) throws SQLException {
        try (NamedStatement call = context.prepare(connection, statement)) {
            call.setTexts("tables", tables, name -> name);
            List<String> reasons = call.results().all(row -> row.getString(1));
            return reasons.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", reasons));
        }
    }
}
