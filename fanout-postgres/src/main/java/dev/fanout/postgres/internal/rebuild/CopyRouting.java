// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.TableCopies;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.cursor.CheckedTransaction;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.rebuild.TableSet.Table;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** Directs a delivery to the copies through its search_path, and rolls it back if its locks show that it went elsewhere. */
record CopyRouting(StoreContext context, TableSet tables) implements TableCopies.Copy {

    @Override
    public boolean enter(Object tx) throws SQLException {
        if (!((Connection) tx).unwrap(CheckedTransaction.class).checkBeforeCommit(this::refuseEscapes)) {
            return false;
        }
        try (NamedStatement call = prepare((Connection) tx, "copies/enter");
                ResultSet row = call.executeQuery()) {
            row.next();
            if (!row.getBoolean(1)) {
                throw new FanoutException("the schema " + tables.schema()
                        + " of the copies was dropped; cancel the rebuild, and start it again");
            }
            if (!row.getBoolean(2)) {
                throw new FanoutException("in this delivery's search_path, the names " + tables.join(Table::bare)
                        + " do not mean " + tables.join(Table::live)
                        + ". For a schema per tenant, replace the attribute tables by an @OnReset method");
            }
        }
        return true;
    }

    private void refuseEscapes(Connection connection) throws SQLException {
        try (NamedStatement call = prepare(connection, "copies/list-escapes")) {
            List<String> escapes = call.results().all(CopyRouting::explain);
            if (!escapes.isEmpty()) {
                throw new FanoutException(
                        "a call that fills the copies was rolled back, because it " + String.join(", and ", escapes));
            }
        }
    }

    private static String explain(ResultSet row) throws SQLException {
        String table = row.getString(1);
        return row.getBoolean(2)
                ? (row.getBoolean(3) ? "wrote to" : "read") + " the live table " + table
                        + " (name it without a schema, and not through a view or a function with its own search_path)"
                : "wrote to " + table + " (add it to the handler's tables, or skip that write if event.replayed())";
    }

    private NamedStatement prepare(Connection connection, String name) throws SQLException {
        NamedStatement call = context.prepare(connection, name);
        call.set("copies", tables.schema())
                .setTexts("live", tables.tables(), Table::live)
                .setTexts("bare", tables.tables(), Table::bare);
        return call;
    }
}
