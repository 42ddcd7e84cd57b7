// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.rebuild.TableSet.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Creates and drops the schemas that hold the copies of a handler's tables.
 *
 * @param prefix the start of these schemas' names
 */
record CopySchemas(StoreContext context, String prefix) {

    /** Creates the empty copies. Their schema stays in the transaction's search_path, so the caller MUST NOT resolve names again. */
    void create(Connection connection, TableSet set) throws SQLException {
        List<String> definitions;
        try (NamedStatement call = context.prepare(connection, "copies/list-definitions")) {
            call.set("copies", set.schema()).setTexts("tables", set.tables(), Table::live);
            definitions = call.results().all(row -> row.getString(1));
        }
        TableSet.execute(connection, "create schema " + set.schema());
        TableSet.execute(
                connection,
                "select set_config('search_path', '" + set.schema() + ", ' || current_setting('search_path'), true)");
        for (String definition : definitions) {
            TableSet.execute(connection, definition);
        }
    }

    /** Drops the copies of every rebuild that was cancelled, has ended, or no longer exists. */
    void dropAbandoned(Connection connection) throws SQLException {
        List<String> unused;
        try (NamedStatement call = context.prepare(connection, "copies/list-abandoned")) {
            call.set("prefix", prefix);
            unused = call.results().all(row -> row.getString(1));
        }
        for (String schema : unused) {
            drop(connection, schema);
        }
    }

    void drop(Connection connection, String schema) throws SQLException {
        TableSet.execute(connection, "drop schema if exists " + schema + " cascade");
    }
}
