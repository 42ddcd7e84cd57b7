// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Finds the declared tables to whose rows a replay of the history would add. */
record FilledTables(StoreContext context) {

    private record Table(String identifier, boolean readable) {}

    /** Reads the history last, because the search for a type that it lacks scans all events. */
    List<String> withHistory(List<String> tables, Set<Integer> streams, Set<String> types) {
        return context.connectionRunner().withLongTimeout("checking whether tables have rows", connection -> {
            List<String> filled = new ArrayList<>();
            for (Table table : withPages(connection, tables)) {
                if (!table.readable() || hasRows(connection, table)) {
                    filled.add(table.identifier());
                }
            }
            return !filled.isEmpty() && hasEvent(connection, streams, types) ? filled : List.<String>of();
        });
    }

    private List<Table> withPages(Connection connection, List<String> tables) throws SQLException {
        return context.prepare(connection, "copies/find-used-tables")
                .setTexts("tables", tables, name -> name)
                .query(row -> new Table(row.getString(1), row.getBoolean(2)));
    }

    private static boolean hasRows(Connection connection, Table table) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement("select from " + table.identifier() + " limit 1")) {
            return MultiResults.of(query).any();
        }
    }

    private boolean hasEvent(Connection connection, Set<Integer> streams, Set<String> types) throws SQLException {
        try (NamedStatement call = context.prepare(connection, "copies/has-history")) {
            call.setInts("streams", streams, Integer::intValue).setTexts("types", types, type -> type);
            return call.results().any();
        }
    }
}
