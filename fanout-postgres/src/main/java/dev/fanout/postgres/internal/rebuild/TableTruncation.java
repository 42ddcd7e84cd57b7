// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.FanoutException;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;

/** Empties a handler's tables for a rebuild in place. */
record TableTruncation(StoreContext context) {

    /**
     * Gives up quickly, because all readers queue behind a waiting TRUNCATE. The coordinator retries with a backoff.
     * The first lock stops no reader, and waits long enough for the server to cancel an autovacuum.
     */
    void truncate(Connection connection, List<String> identifiers) throws SQLException {
        String tables = String.join(", ", identifiers);
        Savepoint before = connection.setSavepoint();
        try {
            TableSet.execute(connection, "set local lock_timeout = '3s'");
            TableSet.execute(connection, "lock table " + tables + " in share update exclusive mode");
            TableSet.execute(connection, "set local lock_timeout = '200ms'");
            TableSet.execute(connection, "truncate " + tables);
        } catch (SQLException failure) {
            if (!SqlFailures.lockTimeout(failure)) {
                throw failure;
            }
            connection.rollback(before);
            throw new FanoutException("the rebuild waits for " + lockHolders(connection, identifiers) + " to release "
                    + tables + ". No row has changed, and readers continue. Let that transaction finish, or end it");
        }
    }

    private String lockHolders(Connection connection, List<String> tables) throws SQLException {
        try (NamedStatement call = context.prepare(connection, "copies/list-lock-holders")) {
            call.setTexts("tables", tables, name -> name);
            List<String> holders = call.results().all(row -> row.getString(1));
            return holders.isEmpty() ? "another transaction" : String.join(" and ", holders);
        }
    }
}
