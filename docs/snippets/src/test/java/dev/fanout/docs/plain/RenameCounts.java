// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-RenameCounts
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import java.sql.Connection;
import java.sql.SQLException;

class RenameCounts implements TransactionalProjection<Connection> {
    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        try (var upsert = tx.prepareStatement("""
                insert into rename_count values (?, 1)
                on conflict (id) do update set renames = rename_count.renames + 1
                """)) {
            upsert.setString(1, event.entity().id());
            upsert.executeUpdate();
        }
        return Outcome.applied();
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        try (var sql = tx.createStatement()) {
            sql.execute("delete from rename_count");
        }
    }
}
// end
