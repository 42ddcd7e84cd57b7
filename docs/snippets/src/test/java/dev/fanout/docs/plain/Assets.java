// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-Assets
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

class Assets {
    record Renamed(String name) {}

    static Fanout<Connection> start(DataSource pool) throws SQLException {
        try (var connection = pool.getConnection();
                var sql = connection.createStatement()) {
            sql.execute("create table if not exists asset (id text primary key, name text)");
            sql.execute("create table if not exists rename_count (id text primary key, renames int)");
        }
        var store = PostgresStore.of(pool);
        var fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("counts", c -> c.of("assets").transactional(new RenameCounts()))
                .build();
        fanout.start();
        return fanout;
    }

    static Appended rename(Fanout<Connection> fanout, String id, String name) throws Exception {
        return fanout.inTransaction(tx -> {
            try (var upsert = tx.prepareStatement(
                    "insert into asset values (?, ?) on conflict (id) do update set name = excluded.name")) {
                upsert.setString(1, id);
                upsert.setString(2, name);
                upsert.executeUpdate();
            }
            return fanout.append(tx, Append.to("asset", id).event("asset.renamed", new Renamed(name)));
        });
    }
}
// end
